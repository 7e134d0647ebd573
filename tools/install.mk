# Installing: part of the Makefile.
#
#   make install PREFIX=$HOME/.local     below a folder of one's own; as root: below /usr/local
#   make install DESTDIR=/tmp/image      into an image of a system, for packages
#   make page windows install            also what handouts need for browsers and for Windows

PREFIX ?= /usr/local
place = $(DESTDIR)$(PREFIX)
version = $(shell sed -n 's/^.define ORDEM_VERSION "\(.*\)"$$/\1/p' common/base/version.h)
# All installed files, in their layout below PREFIX.
staged := $(OUT)/installed
package = $(OUT)/ordem_$(version)_$(shell dpkg --print-architecture).deb

##@ Installing
.PHONY: install uninstall package
install: setup_options = --print
install package: setup_groups = build

install: $(staged) ## programs, manual pages, completion for bash; below PREFIX=/usr/local
	@cd $(staged) && find . -type f -printf '%m %P\n' | while read -r mode file; do \
		install -D -m "$$mode" "$$file" "$(place)/$$file" || exit 1; \
	done

uninstall: $(staged) ## removes what install put there
	@rm -rf "$(place)/lib/ordem" "$(place)/share/doc/ordem"
	@cd $(staged) && find . -type f -printf '$(place)/%P\0' | xargs -0 rm -f

package: $(staged) ## a Debian package for this release of Debian or Ubuntu
	@tools/package $(staged) $(version) $(package)

# ---- the files ----

# $(call files_in,FOLDERS,EXTENSIONS)
files_in = $(wildcard $(foreach folder,$(1),$(addprefix $(folder)/*.,$(2))))

# The files with which `lab try` and `lab grade` compile a rule (lab/rules/kit/compile).
try_files = $(wildcard common/*.h common/*/*.h common/net/faults/faults.h lab/base/*.h lab/rules/kit/*)
try_files += $(call files_in,$(foreach part,$(try_parts),$(call folder_of,$(part))),c h)
try_files += $(wildcard lab/rules/cluster/compile lab/rules/cluster/cluster.h lab/rules/try/try_cluster.h)
try_files += $(wildcard paxos/rules/* paxos/wire/*.h parte5-chat/rules/* parte5-chat/wire/*.h)

# The libraries with which they link it.
try_archives = $(try_libraries) $(cluster_libraries) $(model_library) $(lab_library) $(core_library)

# The exercises, with the libraries of their languages.
exercise_files = $(shell test -d exercises && find exercises -type f ! -path '*/__pycache__/*')

# What `make page` and `make windows` have built for handouts, if anything.
ready_files = $(wildcard build/page/template.html build/windows/lab.exe)

# The sources from which `lab handout` chooses.
source_folders = common common/* common/*/* lab lab/* lab/*/* course/engine/system/* parte*-* parte*-*/* paxos paxos/*
handout_patterns = po/*.po scenes/*.* examples/languages/[Oo]rdem.*
handout_patterns += exercises/*/rule/*.* docs/exercises/node*.md docs/exercises/real*.md
handout_patterns += docs/exercises/laptops*.md course/examples/*.* course/examples/*/*
handout_patterns += lab/live/compile lab/rules/*/compile course/engine/sources* course/grade/handout/templates/*
handout_files = Makefile LICENSE tools/setup \
	$(sort $(wildcard $(handout_patterns)) $(call files_in,$(source_folders),c h S mk js css html))

# The pages, with their pictures and scenes.
manual = $(call files_in,. common parte*-* paxos docs docs/exercises docs/pictures exercises/*/rule scenes,md svg webp scene)
manual += $(wildcard docs/lesson.html course/examples/*.* course/examples/*/* scenes/order.txt course/scenes/programs/*.py)

# ---- their layout ----

# Sources and pages keep their folders (cp --parents), so that includes and links between them work.
# The folder gets its name last, so that make does not take the remains of an interrupted run for complete.
$(staged): $(programs) $(catalogue) $(try_libraries) $(cluster_libraries)
$(staged): $(try_files) $(exercise_files) $(handout_files) $(ready_files) $(manual)
$(staged): tools/install.mk tools/old-paths tools/manual tools/completion common/base/version.h LICENSE
	$(call say,STAGE,$@)
	$(Q)rm -rf $@ $@.new
	$(Q)install -s -D -t $@.new/bin $(programs)
	$(Q)install -D -m 644 $(catalogue) $@.new/share/locale/pt_BR/LC_MESSAGES/ordem.mo
	$(Q)mkdir -p $@.new/lib/ordem/build $@.new/lib/ordem/sources
	$(Q)cp --parents $(try_files) $(old_headers)/* $(exercise_files) $(ready_files) $@.new/lib/ordem
	$(Q)cp $(try_archives) $@.new/lib/ordem/build
	$(Q)strip --strip-debug $@.new/lib/ordem/build/*.a
	$(Q)cp --parents $(handout_files) $@.new/lib/ordem/sources
	$(Q)install -D -m 644 LICENSE $@.new/share/doc/ordem/copyright
	$(Q)cp --parents $(manual) $@.new/share/doc/ordem
	$(Q)tools/old-paths --copy $@.new/lib/ordem && tools/old-paths --copy $@.new/share/doc/ordem
	$(Q)for program in $(notdir $(programs)); do \
		install -D -m 644 tools/completion $@.new/share/bash-completion/completions/$$program && \
		tools/manual $(OUT)/$$program $(version) $@.new/share/man || exit 1; \
	done
	$(Q)mv $@.new $@
	@test $(words $(ready_files)) = 2 || echo "Handouts will lack the page or lab.exe: first run make page windows"
