# The simulation of the short programs. The script `compile` makes a program of these two libraries.
short_libraries := $(OUT)/libshort-engine.a $(OUT)/libshort-inside.a

$(OUT)/libshort-inside.a: $(call objects,$(wildcard lab/rules/short/inside/*.c))
$(OUT)/libshort-engine.a: $(call objects,lab/rules/kit/checks.c lab/rules/try/cluster_tasks.c \
	$(wildcard lab/rules/short/*.c lab/rules/cluster/*.c lab/diagram/*.c)) | $(OUT)/libshort-inside.a $(core_library)
$(short_libraries):
	$(archive)

tested-programs: $(short_libraries)
