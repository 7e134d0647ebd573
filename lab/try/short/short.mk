# The simulation of the short programs. The script `compile` makes a program of these two libraries.
short_libraries := $(OUT)/libshort-engine.a $(OUT)/libshort-inside.a

$(OUT)/libshort-inside.a: $(call objects,$(wildcard lab/try/short/inside/*.c))
$(OUT)/libshort-engine.a: $(call objects,lab/try/order_search/screen.c lab/base/wrap.c lab/try/harness/crash_report.c \
	lab/try/builder/cluster_tasks.c lab/plan/level_line.c \
	$(wildcard lab/try/short/*.c lab/try/short/stores/*.c lab/try/cluster_search/*.c lab/base/diagram/*.c)) | $(OUT)/libshort-inside.a $(core_library)
$(short_libraries):
	$(archive)

tested-programs: $(short_libraries)
