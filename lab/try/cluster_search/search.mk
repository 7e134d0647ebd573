# The simulations of Paxos and the chat. The script `compile` makes a program of one of these libraries.
cluster_libraries := $(OUT)/librules-paxos.a $(OUT)/librules-parte5.a

$(OUT)/librules-paxos.a: $(call cluster_objects,paxos)
$(OUT)/librules-parte5.a: $(call cluster_objects,chat)
$(OUT)/librules-paxos.a: $(call objects,$(wildcard paxos/rules/*.c))
$(OUT)/librules-parte5.a: $(call objects,$(wildcard parte5-chat/rules/*.c))
$(cluster_libraries): $(call objects,lab/try/order_search/screen.c lab/try/builder/cluster_tasks.c \
		$(wildcard lab/try/cluster_search/search*.c lab/judge/linearizability*.c)) | $(core_library)
	$(call say,AR,$@)
	$(Q)rm -f $@ && ar rcs $@ $^

tested-programs: $(cluster_libraries)
