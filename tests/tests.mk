# The test programs, and the targets that run them.

# The course has a folder of the same layout. course/tests/tests.mk adds what only its tests need.
test_folders := $(wildcard tests course/tests)
in_test_folders = $(wildcard $(addsuffix /$(1),$(test_folders)))

# unit/ has the folders of the sources.
unit_sources := $(sort $(foreach folder,$(call in_test_folders,unit),$(shell find $(folder) -name 'test_*.c')))
unit_tests := $(patsubst %.c,$(OUT)/%,$(unit_sources))
sim_tests := $(patsubst %.c,$(OUT)/%,$(wildcard tests/sim/*/test_*.c))
script_tests := $(call in_test_folders,e2e/*/test_*.py) $(wildcard tests/interop/test_*.py)
paxos_sims := $(filter %/test_paxos %/test_paxos_tiny,$(sim_tests))
chat_sims := $(filter $(OUT)/tests/sim/try/test_chat_%,$(sim_tests))
tool_programs := $(patsubst %.c,$(OUT)/%,$(call in_test_folders,tools/*.c))
bench_programs := $(patsubst %.c,$(OUT)/%,$(filter-out %/pipeline.c,$(wildcard tests/bench/*.c)))
fuzzer_sources := $(call in_test_folders,fuzz/fuzz_*.c)
fuzzers := $(patsubst %.c,build/fuzz/%,$(notdir $(fuzzer_sources)))

# Scripts mostly wait, and C tests only compute. Scripts start first, so that no core is idle at the end.
tests := $(script_tests) $(sim_tests) $(unit_tests)
ifdef TESTS_OF
tests := $(filter $(TESTS_OF)/% $(OUT)/$(TESTS_OF)/%,$(tests))
endif

# With ONLY or a sanitizer, make builds only the C tests that tests/run will select.
selected = $(shell BUILD=$(OUT) ONLY='$(ONLY)' tests/run --list --suite quick $(1))
c_tests := $(filter $(OUT)/%,$(tests))
ifneq ($(and $(ONLY)$(SANITIZE),$(filter test%,$(MAKECMDGOALS)),$(wildcard /usr/bin/python3)),)
c_tests := $(call selected,$(c_tests))
endif

run_suite = BUILD=$(OUT) tests/run --suite $(1) $(tests)

# The first tier needs no browser, JDK or Node.js.
edit_groups := build run test
all_groups := $(edit_groups) languages browser

##@ Testing
.PHONY: tested-programs test-programs test-quick test-plain test-sample test-memory test-long
.PHONY: sim test-docker test-seeds fuzz bench
tested-programs: $(programs) $(group_lab) $(tool_programs) $(try_libraries)
tested-programs: $(try_parts:%=$(OUT)/%-program) # or else two tests might build one at the same time
test-programs test-quick test-plain test-sample test-memory test-long test-seeds: tested-programs
test-programs test-quick: $(c_tests)
test-programs test-memory: setup_groups = $(edit_groups)
test-quick test-plain test-sample test-long test-seeds: setup_groups = $(all_groups)

test: setup_groups = $(if $(and $(ONLY),$(call selected,$(script_tests))),$(all_groups),$(edit_groups))
test: | ready ## the tests for an edit; ONLY=text selects any quick test
	@$(progress) $(MAKE) --no-print-directory test-programs setup_groups=
	@$(call run_suite,$(if $(ONLY),quick,edit))

test-quick: ## all quick tests, also those with a browser or a JDK
	@$(call run_suite,quick)

# For .ci/run: the quick tests that its step `test` leaves out, and a few of the long ones.
test-plain test-sample: test-%:
	@$(call run_suite,$*)

# For .ci/run, with a sanitizer: the tests for an edit, but not the simulations, which it makes eight times slower.
test-memory: tests := $(filter-out $(sim_tests),$(tests))
test-memory: $(filter $(unit_tests),$(c_tests))
	@$(call run_suite,edit)

test-long: $(OUT)/tests/sim/judge/test_judge_differential $(OUT)/tests/sim/try/test_chat_sequences
test-long: ## the slower tests: searches, classrooms, clusters, the page
	@$(call run_suite,long)

sim: setup_groups = build test
sim: $(if $(filter parte5,$(PART)),$(filter %_sequences,$(chat_sims)) $(if $(SIM_STORY),,$(chat_sims)),$(paxos_sims))
sim: ## Paxos under N=100000 schedules; PART=parte5: the chat
	@for each in $^; do PAXOS_SCHEDULES=$(or $(N),100000) $$each || exit 1; done

test-docker: setup_groups = build test
test-docker: $(OUT)/lab ## the Compose projects, in real containers (needs Docker)
	@JOBS=1 tests/run $(call in_test_folders,e2e/docker/docker_*.py)

test-seeds: ## 100 seeds or kills for each part and exercise (two hours)
	@BUILD=$(OUT) tests/run tests/e2e/parts/seeds.py tests/e2e/paxos/paxos_kills.py tests/e2e/chat/chat_kills.py
	@BUILD=$(OUT) SEEDS=100 tests/run --suite long $(shell grep -lw SEEDS $(script_tests))

fuzz: setup_groups = build fuzz
fuzz: $(fuzzers) ## libFuzzer on each parser, for FUZZ_SECONDS=60
	@tests/fuzz/run $(fuzzers)

bench: setup_groups = build run bench
bench: $(programs) $(bench_programs) $(OUT)/tests/tools/kv_single
bench: ## ratios against reference programs, in one run
	@BUILD=$(OUT) tests/bench/bench.py

# ---- the programs ----

test_programs := $(unit_tests) $(sim_tests) $(tool_programs) $(bench_programs)

# The lab's library contains the chat's rules. Tests of the chat also need its disk, and the others need the
# rules of Paxos. Both define store_commit, so no test links both.
paxos_sources := $(wildcard paxos/rules/*.c paxos/wire/*.c) paxos/process/log_book.c paxos/client/latencies.c
chat_disk_sources := $(wildcard parte5-chat/disk/*.c) parte5-chat/process/members.c
chat_tests := $(filter $(OUT)/tests/unit/parte5-chat/% %/make_history,$(test_programs))
$(chat_tests): $(call objects,$(chat_disk_sources))
$(filter-out $(chat_tests),$(test_programs)): $(OUT)/libpaxos.a
$(OUT)/libpaxos.a: $(call objects,$(paxos_sources)) tests/tests.mk
	$(archive)

$(filter $(OUT)/tests/unit/parte3-sequencer/%,$(unit_tests)): \
	$(call objects,$(patsubst %,parte3-sequencer/%.c,sequencer $(addprefix recovery/,sequencer_recovery history checkpoint numbering)))

$(test_programs): $(lab_library) $(net_library) $(core_library)
$(test_programs): $(OUT)/%: $(OUT)/obj/%.o
	$(link)

$(unit_tests) $(sim_tests): private LDLIBS += $$(pkg-config --libs cmocka)
$(OUT)/tests/bench/paxos_blaster: $(OUT)/obj/tests/bench/pipeline.o

# The other simulations test the judge with the logs of a simulated Parte 1.
sim_sources := $(filter-out tests/sim/judge/test_%,$(wildcard tests/sim/judge/*.c)) parte1-multicast/order.c
$(filter-out $(chat_sims) $(paxos_sims),$(sim_tests)): $(call objects,$(sim_sources))

# The second simulation of Paxos has rules with tiny limits. They take the place of those in libpaxos.a.
$(OUT)/tests/sim/try/test_paxos_tiny: $(patsubst %.c,$(OUT)/obj/%.tiny.o,$(wildcard paxos/rules/*.c))
$(OUT)/obj/paxos/%.tiny.o: private ALL_CPPFLAGS += -DPAXOS_TINY_LIMITS
$(OUT)/obj/paxos/%.tiny.o: paxos/%.c $(compile_stamp) | ready
	$(compile)

$(paxos_sims): $(call cluster_objects,paxos)
$(chat_sims): $(call cluster_objects,chat)

# -O0 compiles three times faster. Simulations run long enough to need optimisation.
$(call objects,$(unit_sources) $(call in_test_folders,tools/*.c)): ALL_CFLAGS += -O0

# ---- the fuzzers ----

# clang builds the fuzzers and the code under test, with coverage instrumentation.
fuzz_flags := $(standard) -gline-tables-only -O1 -fno-sanitize-recover=all
fuzzed_sources := $(core_sources) $(net_sources) $(lab_sources) $(paxos_sources) $(chat_sources)

# No fuzzer links these parts of the lab.
not_fuzzed := $(wildcard $(addsuffix /*.c,lab lab/run lab/show/live)) lab/compose/% lab/show/demo/% lab/show/play/%
not_fuzzed += lab/try/order_search/% lab/try/short/%
fuzzed_sources := $(filter-out $(not_fuzzed),$(fuzzed_sources))

build/fuzz/libfuzzed.a: $(patsubst %.c,build/fuzz/obj/%.o,$(fuzzed_sources))
	$(archive)

.PRECIOUS: build/fuzz/obj/%.o
build/fuzz/obj/%.o: %.c | ready
	$(call say,CLANG,$<)
	$(Q)mkdir -p $(@D) && \
		$(clang) $(ALL_CPPFLAGS) $(fuzz_flags) -fsanitize=fuzzer-no-link,address,undefined -MMD -MP -c -o $@ $<

$(foreach source,$(fuzzer_sources),$(eval build/fuzz/$(basename $(notdir $(source))): build/fuzz/obj/$(source:.c=.o)))
build/fuzz/fuzz_short_command: build/fuzz/obj/common/short/command.o build/fuzz/obj/common/short/node.o
$(fuzzers): build/fuzz/libfuzzed.a $(llhttp_objects)
	$(call say,FUZZ,$@)
	$(Q)$(clang) $(fuzz_flags) -fsanitize=fuzzer,address,undefined -o $@ $(filter %.o,$^) \
		-Wl,--start-group $(filter %.a,$^) -Wl,--end-group $(library_libs) -lm
