# The program of a part with a student's rule, for a scene's `rule` line. part_cast.c sets the variables.
ifdef LIVE_PART
live_folder := $(or $(call folder_of,$(LIVE_PART)),paxos)
live_sources := $(call sources_of,$(live_folder))
live_libraries := $(filter $(OUT)/obj/$(live_folder)/%,$(pages)) $(net_library) $(core_library)
live_flags = $(CPPFLAGS) -std=c11 $(ALL_LDFLAGS) $(if $(filter paxos,$(live_folder)),-include paxos/rules/kept.h)
live_rest = lab/sim/harness/ignore_invariants.c $(live_libraries) $(library_libs) -lm

# The rule is one file, in place of one source.
live_replaced := $(filter $(live_sources),$(or $(value LIVE_REPLACES),$(live_folder)/order.c))
live_upgrade := $(wildcard $(dir $(live_replaced))upgrade.sh)
live_upgraded = -iquote "$$(dirname "$$LIVE_RULE")" "$$(sh $(live_upgrade) "$$LIVE_RULE" "$$LIVE_PROGRAM.c")"
live_source = $(if $(live_upgrade),$(live_upgraded),"$$LIVE_RULE")
.PHONY: live-rule
live-rule: $(call objects,$(filter-out $(live_replaced),$(live_sources))) $(live_libraries)
	$(if $(live_replaced),,$(error the scene's line `replaces` must name a C file of $(live_folder)))
	$(CC) $(live_flags) $(CFLAGS) -iquote $(dir $(live_replaced)) -o "$$LIVE_PROGRAM" $(live_source) \
		$(filter-out $(live_libraries),$^) $(live_rest)

# The rule is a folder with copies of the part's rules.
.PHONY: live-rules
live-rules: $(call objects,$(live_sources)) $(live_libraries)
	sh lab/live/compile "$$LIVE_RULE" "$$LIVE_PROGRAM" $(or $(wildcard $(live_folder)/rules),$(live_folder)) \
		$(OUT)/obj $(live_sources) -- $(CC) $(live_flags) $(live_rest)
endif
