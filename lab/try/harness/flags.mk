# What make has found, for the scripts `compile`: where the libraries are, and the files of each short program.
# steps.sh reads this file. Each flag stands as in a recipe, so a path with a space means the same in both.
flags_file := $(OUT)/include/flags.sh

# A script chooses its own macros, optimisation and warnings, because verdicts depend on them.
header_flags = $(filter-out -D% -O% -W%,$(CPPFLAGS)) $(library_cflags)
link_flags = $(LDFLAGS) $(filter-out -l%,$(library_libs))
link_names_of = $(shell $(pkg_config) --silence-errors --libs-only-l $(1))
short_case = $(1)) short_files='$(call short_files_of,$(1))' \
	short_libraries='$(call link_names_of,$(call short_libraries_of,$(1)))' ;;

# Each library of a script needs the core.
$(core_library): | $(flags_file)
$(flags_file): $(compile_stamp) $(link_stamp) lab/try/harness/flags.mk common/build.mk common/short/short.mk | ready
	$(Q)mkdir -p $(@D) && printf '%s\n' \
		$(call quote,compiler_of_make=$(call quote,$(CC))) \
		c_standard=$(C_STANDARD) \
		$(call quote,with_headers() { "$$@" $(header_flags); }) \
		$(call quote,with_libraries() { "$$@" $(link_flags); }) \
		$(call quote,msgpack_library='$(call link_names_of,$(msgpack))') \
		'choose_short() { case $$1 in' \
		$(foreach model,parte1 parte5 paxos *,$(call quote,$(call short_case,$(model)))) \
		'esac; }' >$@.$$$$ && mv -f $@.$$$$ $@
