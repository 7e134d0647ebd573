# What the course's tests need besides tests/tests.mk, and the targets that only they have.

$(filter $(OUT)/course/%,$(test_programs)): $(course_library)
test-long: setup_groups += windows
test-long: build/windows/lab.exe

fuzzed_folders := engine/base engine/exercise engine/program engine/system engine/world grade/base grade/class
build/fuzz/fuzz_nodes build/fuzz/fuzz_student_list build/fuzz/fuzz_worksheet: build/fuzz/libcourse.a
build/fuzz/libcourse.a: $(patsubst %.c,build/fuzz/obj/%.o,$(wildcard $(fuzzed_folders:%=course/%/*.c)))
	$(archive)

run_script = BUILD=$(OUT) PYTHONPATH=tests/e2e/support:course/tests/e2e/support

##@ Testing the course
.PHONY: test-ports
test-ports: setup_groups = build test languages windows wine
test-ports: build/lab build/windows/lab.exe build/ports/windows/python.exe build/ports/zig/bin/zig
test-ports: ## the lab for Windows and macOS (needs micromamba)
	@JOBS=1 tests/run course/tests/e2e/ports/wine_lab.py course/tests/e2e/ports/macos_lab.py

# Debian has neither these programs for Windows, nor a compiler for macOS.
build/ports/windows/python.exe:
	micromamba create -qy -p $(CURDIR)/$(@D) --platform win-64 -c conda-forge python=3.12 openjdk=17 nodejs=20
build/ports/zig/bin/zig:
	micromamba create -qy -p $(CURDIR)/build/ports/zig -c conda-forge zig

.PHONY: test-mutants
test-mutants: setup_groups = build test languages
test-mutants: $(OUT)/lab ## mutated solutions that still pass; ONLY=exercise (minutes)
	@status=0; for each in $(or $(ONLY),$(patsubst exercises/%/exercise.txt,%,$(wildcard exercises/*/exercise.txt))); do \
		echo "$$each"; $(OUT)/lab try $$each --solutions course/tests/exercises/$$each/solutions.txt --mutants || status=1; \
	done; exit $$status

.PHONY: test-search test-tactics
test-search test-tactics: setup_groups = build run test languages
test-search test-tactics: $(OUT)/course/tests/tools/search_row $(OUT)/course/tests/tools/search_level
test-search: ## how soon the search finds each mistake (half an hour)
	@$(run_script) course/tests/e2e/engine/search_table.py
test-tactics: ## the search with and without each tactic (half an hour)
	@$(run_script) course/tests/e2e/engine/test_tactics.py --prove

.PHONY: test-real
test-real: setup_groups = $(all_groups)
test-real: tested-programs
test-real: ## RUNS=20 real runs of each solution (half an hour)
	@$(run_script) course/tests/e2e/real/sweep.py
