# The simulation of the short programs. The script `compile` makes a program of these two libraries.
short_libraries := $(OUT)/libshort-engine.a $(OUT)/libshort-inside.a

$(OUT)/libshort-inside.a: $(call objects,$(wildcard lab/sim/short/inside/*.c))
$(OUT)/libshort-engine.a: $(call objects,lab/base/screen.c lab/base/wrap.c lab/sim/harness/crash_report.c \
	lab/rule/builder/cluster_tasks.c \
	$(wildcard lab/sim/short/*.c lab/sim/cluster_search/*.c lab/diagram/*.c)) | $(OUT)/libshort-inside.a $(core_library)
$(short_libraries):
	$(archive)

tested-programs: $(short_libraries)
