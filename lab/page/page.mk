# The exercises in a browser (docs/browser.md). No other target needs these rules or their tools.

page_out := build/page
page_tools := $(page_out)/node_modules/.package-lock.json

##@ The page
.PHONY: page page-tools
page page-tools: setup_groups = build page
page: $(page_out)/ordem.html ## the exercises in one HTML file, and in build/page/site for a static host
page-tools: $(page_tools)

# npm works in the build folder, so that lab/ holds only sources.
$(page_tools): lab/page/package.json lab/page/package-lock.json | ready
	$(call say,NPM,$(@D))
	$(Q)mkdir -p $(page_out) && cp $^ $(page_out) && cd $(page_out) && \
		npm ci --ignore-scripts --prefer-offline --no-audit --no-fund --loglevel=error >/dev/null
	$(Q)touch $@

# ---- the engine as WebAssembly ----

wasm_folders := $(addprefix lab/engine/,base command exercise program score search system/catalogue world)
wasm_folders += lab/diagram lab/page/port
wasm_common := arguments buffer encoding error json json_scan memory path program_image random text words_locale wrap
wasm_sources := $(wildcard $(wasm_folders:=/*.c)) $(wasm_common:%=common/%.c) lab/judge/linearizability.c
wasm_objects := $(wasm_sources:%.c=$(page_out)/obj/%.o)
wasm_clang := clang --target=wasm32-wasi -mmutable-globals

# Debian's clang would also search the headers of glibc.
wasm_flags := -std=c11 -O2 -I. -D_GNU_SOURCE -D_WASI_EMULATED_SIGNAL -nostdlibinc -isystem /usr/include/wasm32-wasi

$(page_out)/obj/%.o: %.c | ready
	$(call say,WASM,$<)
	$(Q)mkdir -p $(@D) && $(wasm_clang) $(wasm_flags) -MMD -MP -c -o $@ $<
-include $(wildcard $(wasm_objects:.o=.d))

# A second web worker continues below the stack pointer of the first. Asyncify lets the module pause in the two
# named imports, so that a browser can deliver messages and run the callbacks of promises.
$(page_out)/engine.wasm: $(wasm_objects)
	$(call say,LINK,$@)
	$(Q)$(wasm_clang) -mexec-model=reactor -o $@.plain $^ \
		-Wl,-z,stack-size=4194304,--stack-first,--export=__stack_pointer,--strip-debug
	$(Q)wasm-opt -O1 --asyncify --pass-arg=asyncify-imports@page.ask,page.join -o $@ $@.plain

# ---- the page ----

$(page_out)/python_stdlib.zip: lab/page/builder/precompile.js lab/page/builder/precompile.py $(page_tools)
	$(call say,PYTHON,$@)
	$(Q)node $< $(page_out)

page_inputs = $(wildcard lab/page/ui/* lab/page/worker/* lab/page/builder/* common/web/*)
page_inputs += $(wildcard docs/tutorial*.md docs/exercises/node*.md) LICENSE
page_inputs += $(filter-out %/__pycache__,$(wildcard exercises/*/* exercises/*/*/*))
$(page_out)/ordem.html: $(page_out)/engine.wasm $(page_out)/python_stdlib.zip $(catalogue) $(page_inputs)
	$(call say,PAGE,$@)
	$(Q)node lab/page/builder/build.js $(page_out) $(catalogue)
