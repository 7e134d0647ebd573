# The course's files in an installation: it adds them to the lists of tools/install.mk.
#
#   make page windows install            also installs what handouts need for browsers and for Windows

# The exercises with the libraries of their languages, and what `make page` and `make windows` have built.
ready_files = $(wildcard build/page/template.html build/windows/lab.exe)
try_files = $(shell find exercises -type f ! -path '*/__pycache__/*') $(ready_files)
try_files += $(addprefix course/adapter/,compile exercise_main.c exercise_main.h)
try_archives = $(course_library)
install_remark = $(if $(word 2,$(ready_files)),,Handouts will lack the page or lab.exe: first run make page windows)

# The sources from which `lab handout` chooses.
source_folders = common common/* common/*/* lab lab/* lab/*/* parte*-* parte*-*/* paxos paxos/*
source_folders += course $(addprefix course/,adapter engine engine/* engine/system/* grade grade/* live page)
handout_patterns = po/*.po examples/languages/[Oo]rdem.* exercises/*/rule/*.* lab/live/compile lab/sim/*/compile
handout_patterns += lab/rule/host/rule_main.py lab/rule/host/RuleMain.java
handout_patterns += $(addprefix course/,docs/node*.md docs/real*.md docs/laptops*.md examples/*.* examples/*/*)
handout_patterns += $(addprefix course/,adapter/compile engine/sources* grade/handout/templates/*)
handout_sources = Makefile LICENSE tools/setup $(own_scenes) \
	$(sort $(wildcard $(handout_patterns)) $(call files_in,$(source_folders),c h S mk js css html))

manual = $(call files_in,course course/docs course/docs/pictures exercises/*/rule,md webp)
manual += $(wildcard $(addprefix course/,examples/*.* examples/*/* scenes/*.* scenes/programs/*.py))
