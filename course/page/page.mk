# The exercises in a browser (course/docs/browser.md). No other target needs these rules or their tools.

page_out := build/page
page_tools := $(page_out)/node_modules/.package-lock.json

##@ The page
.PHONY: page page-template page-tools lesson-page
page page-template page-tools lesson-page $(page_out)/lesson.html: setup_groups = build page
page: $(page_out)/ordem.html ## the exercises in one HTML file, and in build/page/site for a static host
page-template: $(page_out)/template.html # all that `lab handout` needs
page-tools: $(page_tools)
lesson-page: $(page_out)/lesson.html ## makes docs/lesson.html anew: the lesson alone, in one file
	$(Q)cp $< docs/lesson.html

# npm works in the build folder, so that lab/ holds only sources.
$(page_tools): course/page/package.json course/page/package-lock.json | ready
	$(call say,NPM,$(@D))
	$(Q)mkdir -p $(page_out) && cp $^ $(page_out) && cd $(page_out) && \
		npm ci --ignore-scripts --prefer-offline --no-audit --no-fund --loglevel=error >/dev/null
	$(Q)touch $@

# ---- the engine as WebAssembly ----

wasm_folders := $(addprefix course/engine/,base command exercise program score search story system/catalogue nemesis world)
wasm_folders += lab/diagram course/page/port
wasm_common := common/memory common/json/json common/json/json_scan common/system/path
wasm_common += $(addprefix common/base/,buffer error random text words_locale)
wasm_common += $(addprefix lab/base/,arguments encoding program_image wrap)
wasm_sources := $(wildcard $(wasm_folders:=/*.c)) $(wasm_common:=.c) lab/judge/linearizability.c
wasm_sources += $(addprefix lab/live/,board.c board_world.c scene_run.c scene/scene.c scene/cue.c)
wasm_sources += lab/plan/schedule.c lab/report/log_message.c common/config.c
wasm_objects := $(wasm_sources:%.c=$(page_out)/obj/%.o)
wasm_clang := clang --target=wasm32-wasi -mmutable-globals

# Debian's clang would also search the headers of glibc.
wasm_flags := -std=c11 -O2 -I. -D_GNU_SOURCE -D_WASI_EMULATED_SIGNAL -nostdlibinc -isystem /usr/include/wasm32-wasi
wasm_flags += -isystem $(page_out)/include

# The code of `lab live` includes these. The page calls nothing that needs the library of cJSON.
wasm_headers := $(addprefix $(page_out)/include/,cjson/cJSON.h utlist.h)
$(wasm_headers): $(page_out)/include/%: | ready
	$(Q)mkdir -p $(@D) && cp /usr/include/$* $@

$(page_out)/obj/%.o: %.c | ready $(wasm_headers)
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

# ---- the lesson: a small module for each step, with the project's own rules ----

lesson_out := $(page_out)/lesson
lesson_parts := parte1 parte2 parte3 parte4
lesson_modules := $(patsubst %,$(lesson_out)/%.wasm,$(lesson_parts) paxos)
lesson_common := $(addprefix common/,actions hold_back message base/recent base/uuid) $(wasm_common)
lesson_objects := $(lesson_common:%=$(page_out)/obj/%.o)
lesson_objects += $(addprefix $(page_out)/obj/,course/engine/system/catalogue/words.o lab/lesson/nodes/invariant.o)
-include $(wildcard $(lesson_objects:.o=.d))

lesson_rules = $(wildcard $(addprefix $(call folder_of,$(1))/,order.c sequencer.c))
lesson_paxos := acceptor kept learner membership messages paxos_actions sessions
lesson_paxos := $(lesson_paxos:%=paxos/rules/%.c) $(wildcard paxos/rules/proposer*.c)
lesson_sources := $(foreach part,$(lesson_parts),$(call lesson_rules,$(part))) $(lesson_paxos)
lesson_headers := lab/lesson/nodes/module.h $(wildcard $(lesson_sources:.c=.h) paxos/rules/*.h)

# WASI has no getrandom, and the lesson only reads UUIDs.
$(page_out)/obj/common/uuid.o: wasm_flags += -D'getrandom(to, size, flags)=-1'

# The modules are compiled from copies that report the lines that run.
$(lesson_out)/code.json: lab/lesson/builder/lesson_code.js $(lesson_sources) | ready
	$(call say,MARK,$@)
	$(Q)node $< $(@D) $(lesson_sources)

link_lesson = $(wasm_clang) $(wasm_flags) -include lab/lesson/nodes/module.h -mexec-model=reactor \
	-Wl,--strip-all -o $@ $< $(lesson_objects)
$(lesson_out)/parte%.wasm: lab/lesson/nodes/replicas.c $(lesson_out)/code.json $(lesson_headers) $(lesson_objects)
	$(call say,WASM,$@)
	$(Q)$(link_lesson) -iquote $(call folder_of,parte$*) -DPARTE=$* \
		$(addprefix $(lesson_out)/,$(call lesson_rules,parte$*))
$(lesson_out)/paxos.wasm: lab/lesson/nodes/paxos.c $(lesson_out)/code.json $(lesson_headers) $(lesson_objects)
	$(call say,WASM,$@)
	$(Q)$(link_lesson) $(addprefix $(lesson_out)/,$(lesson_paxos))
$(lesson_modules): $(lesson_objects) # so that make keeps them

ui_inputs = $(wildcard course/page/ui/*.* course/page/ui/*/* course/page/builder/* common/web/*) LICENSE
$(page_out)/lesson.html: $(lesson_modules) $(page_tools) $(ui_inputs)
	$(call say,PAGE,$@)
	$(Q)node lab/lesson/builder/lesson_page.js $(page_out)

# ---- the course: recordings of the exercises' scenes, which do not contain their programs ----

course_scenes := $(shell grep -ls '^exercise ' scenes/*.scene)
course_recordings := $(course_scenes:scenes/%.scene=$(page_out)/scenes/%.html)
course_inputs := $(wildcard course/scenes/programs/*.py lab/live/page/* lab/diagram/*)

$(course_recordings): $(page_out)/scenes/%.html: scenes/%.scene $(course_inputs) | $(OUT)/lab
	$(call say,SCENE,$@)
	$(Q)mkdir -p $(@D) && $(OUT)/lab live --play --save $(@D) --out $(@D)/$* $< >/dev/null

# ---- the page ----

$(page_out)/python_stdlib.zip: course/page/builder/precompile.js course/page/builder/precompile.py $(page_tools)
	$(call say,PYTHON,$@)
	$(Q)node $< $(page_out)

template_inputs = $(ui_inputs) $(wildcard course/page/worker/*)
template_inputs += $(wildcard docs/exercises/node*.md) exercises/lib/comments.txt
template_inputs += $(filter-out %/__pycache__,$(wildcard exercises/lib/*/*))
$(page_out)/template.html: $(page_out)/engine.wasm $(page_out)/python_stdlib.zip $(catalogue) $(template_inputs)
	$(call say,PAGE,$@)
	$(Q)node course/page/builder/build.js $(page_out) $(catalogue)

page_inputs = $(wildcard docs/tutorial*.md course/docs/semester.md scenes/order.txt)
page_inputs += $(filter-out %/__pycache__,$(wildcard exercises/*/* exercises/*/*/*))
$(page_out)/ordem.html: $(page_out)/template.html $(lesson_modules) $(course_recordings) $(page_inputs)
	$(call say,PAGE,$@)
	$(Q)node course/page/builder/full_page.js $(page_out)
