# The exercises in a browser (course/docs/browser.md). No other target needs these rules or their tools. The page
# contains the lesson, and shares its rules for WebAssembly and npm (lab/lesson/lesson.mk).

page_out := build/page
page_tools := $(page_out)/node_modules/.package-lock.json

.PHONY: page page-template page-tools
page page-template page-tools: setup_groups = build page
page: $(page_out)/ordem.html ## the exercises as one HTML file, and as a static site
page-template: $(page_out)/template.html # all that `lab handout` needs
page-tools: $(page_tools)

$(page_tools): course/page/package.json course/page/package-lock.json | ready
	$(install_from_npm)

# ---- the engine as WebAssembly ----

# The page adds its port, and the board and the scenes of `lab live`.
wasm_sources := $(if $(wildcard course/engine/sources),$(shell sh course/engine/sources page))
wasm_sources += $(wildcard course/page/port/*.c) common/config.c lab/judge/logs/log_message.c
wasm_sources += $(addprefix lab/show/live/,board.c scene/cue.c scene/scene.c) course/live/board_world.c course/live/scene_run.c
wasm_objects := $(patsubst %.c,$(wasm_out)/%.o,$(wasm_sources))

# The code of `lab live` includes these. The page calls nothing that needs the library of cJSON.
wasm_headers := $(addprefix $(wasm_out)/include/,cjson/cJSON.h utlist.h)
$(wasm_headers): $(wasm_out)/include/%: | ready
	$(Q)mkdir -p $(@D) && cp /usr/include/$* $@
$(wasm_objects): wasm_flags += -isystem $(wasm_out)/include
$(wasm_objects): | $(wasm_headers)

# A second web worker continues below the stack pointer of the first. Asyncify lets the module pause in the two
# named imports, so that a browser can deliver messages and run the callbacks of promises.
$(page_out)/engine.wasm: $(wasm_objects)
	$(call say,LINK,$@)
	$(Q)mkdir -p $(@D) && $(wasm_clang) -mexec-model=reactor -o $@.plain $^ \
		-Wl,-z,stack-size=4194304,--stack-first,--export=__stack_pointer,--strip-debug
	$(Q)wasm-opt -O1 --asyncify --pass-arg=asyncify-imports@page.ask,page.join -o $@ $@.plain

# ---- recordings of the exercises' scenes, which do not contain their programs ----

course_scenes := $(wildcard course/scenes/*.scene)
course_recordings := $(course_scenes:course/scenes/%.scene=$(page_out)/scenes/%.html)
course_inputs := $(wildcard course/scenes/programs/*.py lab/show/live/page/* lab/base/diagram/*)

$(course_recordings): $(page_out)/scenes/%.html: course/scenes/%.scene $(course_inputs) | $(OUT)/lab
	$(call say,SCENE,$@)
	$(Q)mkdir -p $(@D) && $(OUT)/lab live --play --save $(@D) --out $(@D)/$* $< >/dev/null

# ---- the page ----

$(page_out)/python_stdlib.zip: course/page/builder/precompile.js course/page/builder/precompile.py $(page_tools)
	$(call say,PYTHON,$@)
	$(Q)node $< $(page_out)

template_inputs = $(lesson_inputs) $(wildcard $(addprefix course/page/,ui/*.* ui/*/* builder/* worker/*))
template_inputs += $(wildcard course/docs/node*.md) exercises/lib/comments.txt
template_inputs += $(filter-out %/__pycache__,$(wildcard exercises/lib/*/*))
$(page_out)/template.html: $(page_out)/engine.wasm $(page_out)/python_stdlib.zip $(catalogue) $(template_inputs)
	$(call say,PAGE,$@)
	$(Q)node course/page/builder/build.js $(page_out) $(catalogue)

page_inputs = $(wildcard course/docs/tutorial*.md course/docs/semester.md course/scenes/order.txt)
page_inputs += $(filter-out %/__pycache__,$(wildcard exercises/*/* exercises/*/*/*))
$(page_out)/ordem.html: $(page_out)/template.html $(lesson_modules) $(course_recordings) $(page_inputs)
	$(call say,PAGE,$@)
	$(Q)node course/page/builder/full_page.js $(page_out)
