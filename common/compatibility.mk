# Keeps students' copies, old headers and old paths working: part of the Makefile.

# A student's copy of short.c or of a rule may lie beside the original, for `lab try --rule`. It is not a module of the
# part. A copy includes common/short/, was saved as UTF-16, or defines the same main function as the part's order.c or
# sequencer.c.
sources_matching = $(shell LC_ALL=C grep -alP '$(1)' p*/*.c p*/*/*.c 2>/dev/null)
definition_of = ^\w+ $(1)\b[^;]*$$
# $(call beside,NAME,FILES): the files of each part whose file NAME is among them.
beside = $(filter $(addsuffix %,$(dir $(filter $(wildcard p*/$(1)),$(2)))),$(2))
copies := $(filter-out %/short.c %/order.c %/sequencer.c, \
	$(call sources_matching,^\s*\x23\s*include.*common/short/|\x00) \
	$(foreach rule,order sequencer,$(call beside,$(rule).c,$(call sources_matching,$(call definition_of,$(rule)_receive)))))

# A student's rule for a version up to 1.5.0 may include common/text.h, which is now common/base/text.h. Each such
# header gets a namesake in build/include that includes it.
old_headers := build/include/common
moved_headers := $(wildcard $(addsuffix /*.h,common/base common/json common/log common/system lab/base))
ready: $(old_headers)
$(old_headers):
	$(Q)mkdir -p $@.new && for header in $(moved_headers) common/net/faults/faults.h; do \
		echo "#include \"$$header\"" >$@.new/$${header##*/}; \
	done && mv -T $@.new $@

# A student's edit of one of the chat's rules up to version 1.10 uses earlier names. If it does not compile, a copy
# with the names of today takes its place.
upgrade := $(wildcard parte5-chat/rules/upgrade.sh)
$(call objects,$(if $(upgrade),$(wildcard parte5-chat/rules/*.c))): $(OUT)/obj/%.o: %.c $(compiler) | ready
	$(call say,CC,$<)
	$(Q)mkdir -p $(@D) && source=$$(CC="$(CC)" sh $(upgrade) $< $(@:.o=.c) $(CPPFLAGS)) && \
		$(CC) $(CPPFLAGS) $(ALL_CFLAGS) -iquote $(<D) -MMD -MP -c -o $@ $$source

# Links from the paths of earlier versions. A handout or an image lacks the script, and a clone may be read-only.
.PHONY: old-paths
$(OUT)/lab: | old-paths
old-paths:
	@sh tools/old-paths 2>/dev/null || :
