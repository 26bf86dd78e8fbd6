# Runs tests, benchmarks and linters; see t/README. The Makefile includes this file.

.PHONY: prepare-quick prepare-full prepare-java prepare-deep check check-rest \
	check-wide check-release check-long check-vm check-all check-unit check-bats check-ops \
	check-recipes check-interop check-deep explore mutants sweep coverage soak bench \
	lint print-warnings format

run_tests = BUILD=$(BUILD) t/run $(RUN_OPTIONS)

# Only "make check" can do without ZooKeeper.
check-rest check-wide check-release check-long check-vm check-all check-unit check-bats \
    check-ops check-recipes check-interop check-deep explore mutants sweep coverage soak bench \
    lint: export ZOOKEEPER = yes

prepare-quick:
	@.ci/install build test
	@$(parallel) tests

prepare-full:
	@.ci/install build test full
	@$(parallel) tests

# Maven's downloads can exceed a test's time limit, so they come first. If they
# fail, the tests that need them report it.
prepare-java: prepare-full
	-t/interop/run --compile

prepare-deep: prepare-full
	@$(parallel) fuzz
	@$(parallel) tests SAN=1

check:
	@.ci/install build test
	@$(parallel) quick-tests
	$(run_tests) quick

# .ci/run calls this after "make check"; t/README describes the selection.
check-rest: prepare-full
	$(run_tests) ci

check-wide: prepare-java
	@$(parallel) sanitized-tests SAN=1
	TEST_STRIDE=3 $(run_tests) wide

# The checks take long, so a failure in one of them does not stop the others.
check-release: prepare-java
	@$(parallel) fuzz
	@$(parallel) system-tests sanitized-tests SAN=1
	@.ci/install lint apache
	.ci/idle .ci/lint >$(BUILD)/lint.out 2>&1 & failed=; \
	trap 'kill -s TERM -- -$$!; exit 130' INT TERM; \
	TEST_STRIDE=3 $(run_tests) wide || failed="$$failed wide"; \
	FUZZ_SECONDS=5 FUZZ_SEED=1 $(run_tests) release || failed="$$failed tests"; \
	t/mutants/run || failed="$$failed mutants"; \
	t/mutants/sweep/run || failed="$$failed sweep"; \
	wait $$! || failed="$$failed lint"; \
	cat $(BUILD)/lint.out; \
	[ -z "$$failed" ] || { echo "failed:$$failed"; exit 1; }

mutants: prepare-quick
	t/mutants/run $(PATCHES)

sweep: prepare-quick
	t/mutants/sweep/run $(CONDITIONS)

check-long: prepare-java prepare-deep
	@.ci/install recipes apache
	$(run_tests) long powerloss-all zk acceptance ops recipes sim fuzz san

check-vm:
	@.ci/install build deb vm
	t/install/vm/run $(STEPS)

# These targets are shorthands for suites of t/run. The targets above include their cases.

check-all: prepare-java
	@.ci/install apache
	$(run_tests) quick slow ops acceptance interop

check-unit: prepare-quick
	$(run_tests) unit

check-bats: prepare-full
	$(run_tests) system

check-ops: prepare-java
	@.ci/install apache
	$(run_tests) ops acceptance

check-recipes: prepare-full
	@.ci/install recipes
	$(run_tests) recipes

check-interop: prepare-java
	$(run_tests) interop

check-deep: prepare-deep
	$(run_tests) sim powerloss fuzz san

# The first command refuses wrong variables before anything is built.
MINUTES ?= 10
explore:
	@t/harness/explore/run -l '$(MINUTES)' $(TESTS) >/dev/null
	@$(MAKE) --no-print-directory prepare-java
	@BUILD=$(BUILD) exec t/harness/explore/run '$(MINUTES)' $(TESTS)

# The default omits the tests that use only other builds of the programs, or Apache's.
coverage: TESTS = quick slow acceptance sim powerloss $(filter-out \
	$(patsubst %,\%/%.bats,abi debian-13 fibers html install libraries packagers packages \
	systemd toolchains zookeeper-client),$(shell grep -rlx --include='*.bats' '. suite: ops' t))
coverage:
	@.ci/install build test full
	@$(parallel) tests COVER=1
	@rm -rf build/coverage/counters && mkdir -m 777 build/coverage/counters
	BUILD=build/coverage SIM_SEEDS=$${SIM_SEEDS:-400} t/run $(TESTS); status=$$?; \
	    python3 t/harness/coverage/report.py build/coverage && exit $$status

soak: prepare-full
	SOAK_SECONDS=600 $(run_tests) soak

bench:
	@.ci/install build test bench
	@$(parallel) benches
	t/bench/run -w

lint:
	@.ci/install build lint
	@$(parallel) all
	.ci/lint

# .ci/lint passes these options to clang.
print-warnings:
	@echo $(warnings)

format:
	clang-format -i $$(git ls-files '*.[ch]')
