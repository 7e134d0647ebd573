# The program of a part with a student's rule, for a scene's `rule` line. part_backend.c sets the variables.
ifdef LIVE_PART
live_folder := $(or $(call folder_of,$(LIVE_PART)),paxos)
live_sources := $(call sources_of,$(live_folder))
live_libraries := $(filter $(OUT)/obj/$(live_folder)/%,$(pages)) $(net_library) $(core_library)
live_compiler = $(CC) $(ALL_CPPFLAGS) $(standard) $(as_on_x86)

# Links LIVE_PROGRAM.o and these objects.
live_link = $(live_compiler) $(ALL_LDFLAGS) -o "$$LIVE_PROGRAM" "$$LIVE_PROGRAM.o" $(1) \
	lab/try/harness/ignore_invariants.c $(live_libraries) $(library_libs) -lm && rm "$$LIVE_PROGRAM.o"

# The rule is one file, in place of one source.
live_replaced := $(filter $(live_sources),$(or $(value LIVE_REPLACES),$(live_folder)/order.c))
.PHONY: live-rule
live-rule: $(call objects,$(filter-out $(live_replaced),$(live_sources))) $(live_libraries)
	$(if $(live_replaced),,$(error the scene's line `replaces` must name a C file of $(live_folder)))
	$(live_compiler) $(CFLAGS) -iquote $(dir $(live_replaced)) -c -o "$$LIVE_PROGRAM.o" "$$LIVE_RULE"
	$(call live_link,$(filter-out $(live_libraries),$^))

# The rule is a folder with edited copies of the part's rules.
.PHONY: live-rules
live-rules: $(call objects,$(live_sources)) $(live_libraries)
	sh lab/show/live/compile "$$LIVE_RULE" "$$LIVE_VERSION" "$$LIVE_PROGRAM" \
		$(or $(wildcard $(live_folder)/rules),$(live_folder)) $(OUT)/obj '$(live_sources)' $(live_compiler)
	$(call live_link)
endif
