# The course's part of the Makefile.

# Only a handout builds course/engine/*.c.
course_sources := $(wildcard $(patsubst %,course/%/*.c,adapter engine/* grade grade/* live page))
course_library := $(OUT)/libcourse.a

$(course_library): $(call objects,$(filter-out %/exercise_main.c,$(course_sources))) course/course.mk
	$(archive)

ifneq ($(lab_has_course),)
$(OUT)/lab: $(OUT)/obj/course/bridge.o $(course_library)
endif

# `lab try` brings the first of these up to date, and course/adapter/compile links the second.
$(OUT)/libtry-parte2.a: | $(wildcard $(course_library))

# Skeletons and solutions in C include their library, or the "order.h" of Parte 2. They need not use each parameter
# of an event, and the rule of Paxos that an exercise completes declares its functions.
lint_of_exercises = $(foreach folder,exercises course/tests/exercises,build/lint/$(folder)/$(1)%.ok)
build/lint/exercises/%/rule/order.ok build/lint/course/tests/exercises/%.ok: ALL_CPPFLAGS += -iquote parte2-multipub
$(call lint_of_exercises): ALL_CPPFLAGS += -iquote exercises/lib/c
$(call lint_of_exercises): warnings += -Wno-unused-parameter
$(call lint_of_exercises,paxos-): warnings += -Wno-missing-prototypes

# A handout or a Docker image has only some of these files.
-include course/engine/windows.mk course/page/page.mk course/install.mk
