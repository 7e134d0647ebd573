# The lab's network for a short program, as one object. Its names are hidden, because common/ and common/short/
# both have a log_open. The compiler itself calls those that remain.
short_network := $(OUT)/short-network.o

short_network_sources := $(addprefix lab/try/,short_group/network.c short_group/punctuality.c harness/crash_report.c)

$(short_network): $(call objects,$(short_network_sources)) $(net_library) $(core_library)
	$(call say,LINK,$@)
	$(Q)ld -r -o $@ $^ && objcopy --strip-debug --wildcard --keep-global-symbol='__ubsan_handle_*' $@

all parts tested-programs: $(short_network)
