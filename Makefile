# The commands of this project; `make help` lists them. CI runs `make lint`, `make test` and
# `make test-more`.

SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.ONESHELL:
.DEFAULT_GOAL := help
.PHONY: run build release test bench bench-quick lint format clean help

RELEASE := .build/release/aviary
# With jemalloc and huge pages, the compiler is about a seventh faster.
FAST_MALLOC := env LD_PRELOAD=libjemalloc.so.2 MALLOC_CONF=thp:always,metadata_thp:always
BUILD_DEBUG := $(FAST_MALLOC) scripts/build-debug
# The executable must run without Swift installed.
BUILD_PLAIN := $(FAST_MALLOC) swift build -c release --static-swift-stdlib
# Debug builds and `make mutations` check exclusive access to memory, which is slow.
BUILD_RELEASE := $(BUILD_PLAIN) -Xswiftc -enforce-exclusivity=unchecked \
	-Xswiftc -gline-tables-only
PREFIX ?= /usr/local
SOURCES := Sources Tests Benchmarks examples/swift/Sources examples/swift/Package.swift Package.swift
# Container images often turn Python's cache off. Each program of a test would compile its modules.
PYTHON_CACHE := env PYTHONDONTWRITEBYTECODE= PYTHONPYCACHEPREFIX="$(CURDIR)/.build/pycache"
PYTEST = $(PYTHON_CACHE) "$$(scripts/python)" -m pytest
INTEGRATION = AVIARY_REQUIRE_ALL=1 AVIARY_BINARY="$(CURDIR)/$(RELEASE)" $(PYTEST) $(TESTS)
# The tests of one file share ensembles, so one worker runs them all.
WORKERS := --dist loadfile --numprocesses
# The workers divide a range of ports among them, so their number has a limit.
CORES = $$(($$(nproc) < 6 ? $$(nproc) : 6))
QUICK := -m 'not long and not timing and not old_binary and not applications and not image and not clean and not kubernetes'
FIRST_LEVEL := contract/ compatibility/ \
	ensembles/test_three_nodes.py::test_kill_9_of_the_leader_under_load_loses_nothing
# A job that only computes runs at a low priority, beside one that mostly waits.
# `nice` would not last: under root, libdispatch resets it in its threads, which start the compiler.
IDLE := chrt --idle 0
FRESH_SEED := export AVIARY_SEED=$${AVIARY_SEED:-$$SRANDOM}; echo "AVIARY_SEED=$$AVIARY_SEED"
# The commit of the release from which upgrades are tested.
LAST_RELEASE := 635a8de6

run: ## Start three nodes on loopback and show their log; Ctrl-C stops them.
	@scripts/install-dependencies run
	[[ -e .build/debug/aviary ]] || echo "The first build takes a few minutes."
	$(BUILD_DEBUG) --product aviary
	echo 'This build is not optimized. For full speed, use `make run-release`.'
	exec .build/debug/aviary local --nodes 3

.PHONY: run-release
run-release: release ## The same with the optimized executable, which takes longer to build.
	@exec $(RELEASE) local --nodes 3

build: ## Build everything for debugging, tests included.
	@scripts/install-dependencies run
	$(BUILD_DEBUG) --build-tests

release: ## Build the executable for use: .build/release/aviary.
	@scripts/install-dependencies run
	[[ -e $(RELEASE) ]] || echo "The first optimized build takes 6 to 21 minutes of CPU time."
	$(BUILD_RELEASE) --product aviary

.PHONY: package
package: release ## Make the Debian package and the two archives, in .build/package.
	@scripts/install-dependencies package
	scripts/package $(PACKAGE_OPTIONS) $(RELEASE) .build/package
	scripts/portable $(PACKAGE_OPTIONS) $(RELEASE) .build/package

.PHONY: dist
dist: package ## Write all files of a release to .build/dist. `TAG=…` must be the version.
	@scripts/install-dependencies dist
	scripts/dist .build/package .build/dist "$${TAG:-}"

.PHONY: install
install: release ## Install aviary, its man page and completions in /usr/local, or `PREFIX=…`.
	@scripts/install-dependencies package
	scripts/install $(RELEASE) "$(DESTDIR)$(PREFIX)"
	echo "Installed $(DESTDIR)$(PREFIX)/bin/aviary."
	[[ -n "$(DESTDIR)" ]] || command -v aviary >/dev/null || echo "Add $(PREFIX)/bin to your PATH."

.PHONY: uninstall
uninstall: ## Remove what `make install` has installed.
	@scripts/install --remove "$(DESTDIR)$(PREFIX)"

.PHONY: check
check: lint test ## After a change: lint, the first level of tests, and some seeds.
	@.build/debug/Simulate --first 1 --seeds 24

.PHONY: test-packages
test: test-packages build ## Level 1: unit tests, the HTTP contract, compatibility, a leader's death.
	@scripts/unit-tests
	AVIARY_BINARY="$(CURDIR)/.build/debug/aviary" $(PYTHON_CACHE) "$$(scripts/python basic)" -m pytest \
		$(WORKERS) $(CORES) $(QUICK) $(FIRST_LEVEL:%=Tests/Integration/%)

# This comes before the build, so that sudo's question or a refusal does not come minutes later.
build: | $(if $(filter test,$(MAKECMDGOALS)),test-packages)
test-packages:
	@scripts/install-dependencies basic

.PHONY: test-more more-builds more-packages more-libraries more-seeds more-debug-seeds more-processes
test-more: build ## Level 2: real processes in every area, fixed seeds, and the cost of a request.
	@$(MAKE) --no-print-directory --jobs 3 more-processes more-seeds more-debug-seeds
	scripts/timed cost $(MAKE) --no-print-directory cost

more-builds:
	@for product in aviary Simulate; do $(IDLE) $(BUILD_RELEASE) --product "$$product"; done

more-packages:
	@scripts/timed packages scripts/install-dependencies test

more-libraries: more-packages
	@scripts/timed 'other set-ups of the HTTP server' \
		scripts/with-each-library scripts/unit-tests HTTPServerTests

more-seeds: more-builds
	@scripts/timed simulation $(IDLE) .build/release/Simulate --first 1 --seeds 750

more-debug-seeds: more-packages
	@scripts/timed 'more unit tests' $(IDLE) scripts/unit-tests --if AVIARY_TEST_MORE
	scripts/timed 'debug seeds' $(IDLE) .build/debug/Simulate --first 1 --seeds 24
	scripts/timed fuzzer nice -n 19 .build/debug/Fuzz --seed 1 --rounds 1

more-processes: more-builds more-libraries
	@scripts/timed 'process tests' env $(INTEGRATION) $(WORKERS) $$((2 * $(CORES))) $(QUICK) \
		$(FIRST_LEVEL:%=--deselect %) Tests/Integration

.PHONY: test-all
test-all: lint test test-more test-long test-timing test-fresh mutations test-upgrade ## Level 3: all.
test-all: test-applications test-sanitizers test-image test-kubernetes test-clean

.PHONY: test-long
test-long: build release ## Long faults, real timeouts and floods. `TESTS='-k …'` selects some.
	@scripts/install-dependencies test
	$(if $(TESTS),,scripts/unit-tests --if AVIARY_TEST_LONG)
	$(INTEGRATION) $(WORKERS) $(CORES) -m 'long and not timing' -o faulthandler_timeout=900 \
		Tests/Integration

.PHONY: test-timing
test-timing: build release ## Tests that assert a speed. They need an idle machine.
	@scripts/install-dependencies test
	scripts/unit-tests --if AVIARY_TEST_SPEED
	scripts/with-each-library scripts/unit-tests --if AVIARY_TEST_SPEED
	$(INTEGRATION) -m timing Tests/Integration

.PHONY: test-fresh
test-fresh: build release ## The simulation, the fuzzer and the random tests, with new seeds.
	@scripts/install-dependencies test
	$(BUILD_RELEASE) --product Simulate
	.build/release/Simulate --seeds $(or $(SEEDS),750)
	.build/release/Simulate --history --seeds 10000
	.build/debug/Fuzz --seconds 60
	.build/debug/Fuzz --leaks 300
	$(FRESH_SEED)
	swift test --skip-build --no-parallel --filter 'BackupTests|CheckTests|ProbeTests|Outside(Number|Time)Tests'
	$(INTEGRATION) $(WORKERS) $(CORES) -m 'not timing and not applications' \
		$$(grep -lE 'harness\.seed|random\.(random|uniform)\(' Tests/Integration/*/test_*.py)

# Builds the last release, and names its executable in AVIARY_OLD_BINARY.
define use-last-release
folder="$(CURDIR)/.build/earlier/$(LAST_RELEASE)"
mkdir -p "$$folder"
git archive $(LAST_RELEASE) | tar -x -C "$$folder"
$(BUILD_PLAIN) --product aviary --package-path "$$folder"
export AVIARY_OLD_BINARY="$$folder/$(RELEASE)"
endef

.PHONY: test-upgrade
test-upgrade: release ## Build the last release, replace its nodes under load, and go back to it.
	@scripts/install-dependencies test
	$(use-last-release)
	$(INTEGRATION) -m old_binary Tests/Integration

.PHONY: test-applications
test-applications: release ## Kafka, Patroni, Spark, Traefik, Vault, Kerberos and more. Needs micromamba.
	@scripts/install-applications
	$(INTEGRATION) -m '' -o faulthandler_timeout=900 \
		Tests/Integration/{applications,zookeeper_clients/test_kerberos.py}

.PHONY: test-sanitizers
test-sanitizers: ## The HTTP server's and the gateway's tests, under the address and thread sanitizers.
	@scripts/install-dependencies run
	for sanitizer in $(or $(SANITIZERS),address thread); do
		scripts/sanitize "$$sanitizer"
	done

.PHONY: test-image
test-image: ## Build docker/Dockerfile with buildah, and run three nodes from it. Needs root.
	@scripts/install-dependencies image
	swift package resolve
	"$$(scripts/python basic)" -m pytest -s -m image -o faulthandler_timeout=0 Tests/Integration/image

.PHONY: test-kubernetes
test-kubernetes: release ## The Helm chart on a real API server, and the workflows. Needs root and micromamba.
	@scripts/install-dependencies test
	scripts/install-applications kubernetes
	$(use-last-release)
	$(INTEGRATION) -m kubernetes -o faulthandler_timeout=900 Tests/Integration/pods

.PHONY: test-clean
test-clean: ## Run the README's commands with the last commit, on minimal Debian 12 and 13. Needs root.
	@scripts/install-dependencies clean
	swift package resolve
	"$$(scripts/python basic)" -m pytest -s -m clean -o faulthandler_timeout=0 $(TESTS) \
		Tests/Integration/clean

.PHONY: cost
cost: release ## Count what a request costs, and fail at 5 % above the baseline. Options: `COST=…`.
	@scripts/install-dependencies cost
	python3 -m Benchmarks.cost $(RELEASE) $(COST)

.PHONY: cost-baseline
cost-baseline: COST = --save Benchmarks/cost/baseline.json
cost-baseline: cost ## Make today's counts the baseline.

.PHONY: fuzz
fuzz: ## Search for inputs that crash a node, for ten minutes or `SECONDS=…`.
	@scripts/install-dependencies run
	$(BUILD_RELEASE) --product Fuzz
	exec .build/release/Fuzz --seconds $(or $(SECONDS),600)

.PHONY: leaks
leaks: ## Search for leaks of secrets in random operations: 10,000 seeds, or `SEEDS=…`.
	@scripts/install-dependencies run
	$(BUILD_RELEASE) --product Fuzz
	.build/release/Fuzz --leaks $(or $(SEEDS),10000)

.PHONY: values
values: build ## Search for values that change on their way: 10,000 seeds, or `SEEDS=…`.
	$(FRESH_SEED)
	AVIARY_VALUE_SEED=$$AVIARY_SEED AVIARY_VALUE_SEEDS=$(or $(SEEDS),10000) \
		swift test --skip-build --no-parallel --filter ValueSearchTests

.PHONY: schemathesis
schemathesis: release ## Compare a live ensemble with the OpenAPI document: 30 minutes, or `MINUTES=…`.
	@scripts/install-dependencies test
	export AVIARY_BINARY="$(CURDIR)/$(RELEASE)"
	export AVIARY_SCHEMATHESIS_SECONDS=$$((60 * $(or $(MINUTES),30)))
	$(FRESH_SEED)
	exec $(PYTEST) -s -o faulthandler_timeout=0 Tests/Integration/clients/test_schemathesis.py

.PHONY: sim
sim: ## Run ensembles in virtual time with faults drawn from seeds: 10,000, or `SEEDS=…`.
	@scripts/install-dependencies run
	$(BUILD_RELEASE) --product Simulate
	.build/release/Simulate --seeds $(or $(SEEDS),10000)

.PHONY: sim-replay
sim-replay: ## Run one seed again and print every event: `SEED=…`.
	@$(BUILD_RELEASE) --product Simulate
	.build/release/Simulate --seed $(SEED)

.PHONY: mutations
mutations: ## Add bugs to a copy of the sources, and check that the simulation finds each.
	@scripts/install-dependencies run
	scripts/mutations $(MUTATIONS)

.PHONY: soak
soak: release ## Kill, freeze and cut off members while clients check all: an hour, or `MINUTES=…`.
	@scripts/install-dependencies test
	export AVIARY_BINARY="$(CURDIR)/$(RELEASE)"
	export AVIARY_RIVALS_SECONDS=$$((60 * $(or $(MINUTES),60)))
	$(FRESH_SEED)
	exec $(PYTEST) -s -o faulthandler_timeout=0 \
		Tests/Integration/ensembles/test_linearizability.py

.PHONY: exactly-once
exactly-once: release ## Repeat writes with keys while leaders fail: 500,000, or `WRITES=…`.
	@scripts/install-dependencies test
	export AVIARY_BINARY="$(CURDIR)/$(RELEASE)" AVIARY_KEYED_WRITES=$(or $(WRITES),500000)
	$(FRESH_SEED)
	exec $(PYTEST) -s -o faulthandler_timeout=0 Tests/Integration/ensembles/test_exactly_once.py

bench: bench-build ## Compare Aviary with ZooKeeper, etcd and Consul, in docs/reference/performance.md. Options: `BENCH=…`.
	"$$(scripts/python bench)" Benchmarks/run.py --json docs/reference/performance.json \
		--page docs/reference/performance.md $(BENCH)

bench-quick: bench-build ## Are GET or PUT slower than in the last commit, or `BASE=…`? 3 minutes.
	earlier=$$(scripts/build-commit $(BASE))
	python3 Benchmarks/builds.py "$$earlier"

.PHONY: bench-micro
bench-micro: ## Measure the hot paths, each alone; 6 minutes for the first build.
	@scripts/install-dependencies run
	AVIARY_MICROBENCHMARKS=1 swift package --scratch-path .build/micro benchmark

.PHONY: bench-build
bench-build: release
	@scripts/install-dependencies bench
	for product in Load Floor SwiftLoad TreeBench; do $(BUILD_RELEASE) --product "$$product"; done

.PHONY: docs
docs: build ## Write the generated reference pages, openapi/aviary.json, and the client's types.
	@scripts/install-dependencies basic
	"$$(scripts/python basic)" scripts/generate-openapi
	scripts/install-dependencies javascript
	tsc -p clients/javascript
	python3 -m scripts.reference
	.build/debug/aviary config reference >docs/reference/settings.md
	python3 -m scripts.reference.commands .build/debug/aviary >docs/reference/commands.md

# Before the build, which fails while the list names a file that is gone.
.PHONY: embedded-files
build: | $(if $(filter docs,$(MAKECMDGOALS)),embedded-files)
embedded-files:
	scripts/embed-files >Sources/CDashboard/embedded.h

lint: ## Run the linters and the type checkers of all languages.
	@scripts/require-swift
	swift format lint --strict --parallel -r $(SOURCES)
	scripts/lint
	scripts/check-layers
	scripts/check-references

format: ## Format the Swift and Python sources.
	@swift format -i -r $(SOURCES)
	scripts/lint --format

clean: ## Remove what was built. Data in ./aviary-data stays.
	rm -rf .build

help: ## Show this.
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "make %-14s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)
