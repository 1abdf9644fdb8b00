# The commands of this project; `make help` lists them. CI runs `make test` and then `make
# test-more`.

SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.ONESHELL:
.DEFAULT_GOAL := help
.PHONY: run build release test bench bench-quick lint format clean help

RELEASE := .build/release/aviary
# The executable must run without Swift installed.
BUILD_RELEASE := swift build -c release --static-swift-stdlib
ANNOUNCE_FIRST_BUILD = [[ -e $(RELEASE) ]] || \
	echo "The first build takes about 5 minutes on two cores. Later builds are faster."
PREFIX ?= /usr/local
SOURCES := Sources Tests Benchmarks Package.swift
# Tests that wait for real connections, and tests that depend on real time.
WAITING_TESTS := ^(HTTPServer|PeerTransport)Tests
TIMED_TESTS := ^(Gateway|LocalEnsemble|PeerHTTP)Tests|^NodeTests.EnsembleTests
SLOW_TESTS := ^(Simulation|History|Backup)Tests|SnapshotTests|TreeDifferenceTests|BitRotTests|ScaleTests
PYTEST = "$$(scripts/python)" -m pytest
# The tests of one file share ensembles, so one worker runs them all.
PARALLEL := --numprocesses 2 --dist loadfile
CONTRACT = AVIARY_BINARY="$(CURDIR)/.build/debug/aviary" \
	$(PYTEST) $(PARALLEL) Tests/Integration/contract
# The version from which upgrades are tested.
EARLIER := b223883

run: ## Start three nodes on loopback and show their log; Ctrl-C stops them.
	@scripts/install-dependencies run
	$(ANNOUNCE_FIRST_BUILD)
	$(BUILD_RELEASE) --product aviary
	exec $(RELEASE) local --nodes 3

build: ## Build everything for debugging, tests included.
	@scripts/install-dependencies run
	swift build --build-tests --explicit-target-dependency-import-check error

release: ## Build the executable for use: .build/release/aviary.
	@scripts/install-dependencies run
	$(ANNOUNCE_FIRST_BUILD)
	$(BUILD_RELEASE) --product aviary

.PHONY: package
package: release ## Make the Debian package and the archive, in .build/package.
	@scripts/install-dependencies package
	scripts/package $(PACKAGE_OPTIONS) $(RELEASE) .build/package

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
check: lint build ## After a change: the most useful checks, in two minutes.
	@scripts/install-dependencies test
	swift test --skip-build --skip '$(WAITING_TESTS)|$(TIMED_TESTS)|$(SLOW_TESTS)'
	.build/debug/Simulate --seeds 24
	$(CONTRACT)

test: lint build ## Unit tests and the HTTP contract.
	@scripts/install-dependencies test
	# All tests of one run share a few threads, and delay each other.
	swift test --skip-build --skip '$(WAITING_TESTS)|$(TIMED_TESTS)'
	swift test --skip-build --filter '$(WAITING_TESTS)'
	swift test --skip-build --filter '$(TIMED_TESTS)'
	$(CONTRACT)

.PHONY: test-more
test-more: build release ## All other tests: ZooKeeper's own servers, faults, fuzzing, new seeds.
	@scripts/install-dependencies test
	# The same executable must work with both versions of libmicrohttpd.
	if grep -q '^ID=debian' /etc/os-release; then
		newer=$$(scripts/newer-libmicrohttpd)
		LD_LIBRARY_PATH="$$newer" swift test --skip-build --filter HTTPServerTests
		LD_LIBRARY_PATH="$$newer" AVIARY_TEST_TLS=1 swift test --skip-build --filter HTTPServerTests
	else
		echo "HTTPServerTests run with one version only: the other one needs Debian"
	fi
	AVIARY_TEST_TLS=1 swift test --skip-build --filter HTTPServerTests
	.build/debug/Fuzz --seconds 60
	$(BUILD_RELEASE) --product Simulate
	.build/release/Simulate --seeds 750
	export AVIARY_REQUIRE_ALL=1 AVIARY_BINARY="$(CURDIR)/$(RELEASE)"
	$(PYTEST) $(PARALLEL) Tests/Integration -m 'not timing and not old_binary'
	$(PYTEST) Tests/Integration -m timing

.PHONY: test-upgrade
test-upgrade: release ## Build an earlier version, and replace its nodes one by one under load.
	@scripts/install-dependencies test
	mkdir -p .build/earlier
	git archive $(EARLIER) | tar -x -C .build/earlier
	swift build -c release --product aviary --package-path .build/earlier
	export AVIARY_OLD_BINARY="$(CURDIR)/.build/earlier/$(RELEASE)"
	$(PYTEST) Tests/Integration -m old_binary

.PHONY: fuzz
fuzz: ## Search for inputs that crash a node, for ten minutes or `SECONDS=…`.
	@scripts/install-dependencies run
	$(BUILD_RELEASE) --product Fuzz
	exec .build/release/Fuzz --seconds $(or $(SECONDS),600)

.PHONY: schemathesis
schemathesis: release ## Compare a live ensemble with the OpenAPI document: 30 minutes, or `MINUTES=…`.
	@scripts/install-dependencies test
	export AVIARY_BINARY="$(CURDIR)/$(RELEASE)"
	export AVIARY_SCHEMATHESIS_SECONDS=$$((60 * $(or $(MINUTES),30)))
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
	exec $(PYTEST) -s -o faulthandler_timeout=0 \
		Tests/Integration/ensembles/test_linearizability.py

.PHONY: exactly-once
exactly-once: release ## Repeat writes with keys while leaders fail: 500,000, or `WRITES=…`.
	@scripts/install-dependencies test
	export AVIARY_BINARY="$(CURDIR)/$(RELEASE)" AVIARY_KEYED_WRITES=$(or $(WRITES),500000)
	exec $(PYTEST) -s -o faulthandler_timeout=0 Tests/Integration/ensembles/test_exactly_once.py

bench: bench-build ## Compare Aviary with ZooKeeper and etcd, in docs/reference/performance.md; 40 minutes.
	"$$(scripts/python bench)" Benchmarks/run.py --json docs/reference/performance.json \
		--page docs/reference/performance.md --plot docs/reference/performance.svg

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
	for product in Load Floor TreeBench; do $(BUILD_RELEASE) --product "$$product"; done

lint: ## Check the format of all Swift sources.
	swift format lint --strict --parallel -r $(SOURCES)

format: ## Format all Swift sources.
	swift format -i -r $(SOURCES)

clean: ## Remove what was built. Data in ./aviary-data stays.
	rm -rf .build

help: ## Show this.
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "make %-14s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)
