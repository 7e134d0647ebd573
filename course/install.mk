# The course's files in an installation: it adds them to the lists of tools/install.mk.
#
#   make page windows install            also installs what handouts need for browsers and for Windows

# The exercises with the libraries of their languages, and what `make page` and `make windows` have built.
ready_files = $(wildcard build/page/template.html build/windows/lab.exe)
try_files = $(shell find exercises -type f ! -path '*/__pycache__/*') $(ready_files)
try_files += $(call shipped_in,course/adapter)
try_archives = $(course_library)
install_remark = $(if $(word 2,$(ready_files)),,Handouts will lack the page or lab.exe: first run make page windows)

# The sources from which `lab handout` chooses.
course_code = $(addprefix course/,course.mk bridge.c adapter engine grade live page)
handout_patterns = exercises/*/rule/*.* $(addprefix course/,docs/node*.md docs/real*.md docs/laptops*.md)
handout_patterns += $(addprefix course/,examples/*.* examples/*/* engine/sources* grade/handout/templates/*)
handout_sources = $(shipped_core) $(call shipped_in,Makefile LICENSE tools $(course_code)) $(own_scenes) \
	$(wildcard $(handout_patterns))

manual = $(call files_in,course course/docs course/docs/pictures exercises/*/rule,md webp)
manual += $(wildcard $(addprefix course/,examples/*.* examples/*/* scenes/*.* scenes/programs/*.py))
