# cdcd: the commands a developer needs. `make` alone lists them.

GO    ?= go
TOOL  := $(GO) tool -modfile=internal/tools/tools.mod
# The Python of the tests, which also checks their scripts.
PYTHON := $(GO) run ./internal/tools/python
# What make test tests. Those that take longest begin, for the others to run beside them.
PKGS ?= ./connector ./sink/kafka ./binlog ./cluster ./cmd/cdcd ./snapshot \
	./internal/suite/e2e ./internal/suite/clustertest ./internal/suite/chaos ./internal/suite/rest ./...
LIST = $(shell $(GO) list $(PKGS))
# The race detector has nothing to see there: one thing happens after the other, or, in
# internal, cdcd is tested as a process of its own.
PLAIN := cdcd/internal/% cdcd/digits cdcd/event cdcd/offsets cdcd/connector/property cdcd/connector/signal \
	cdcd/sink/format cdcd/sink/printer/% cdcd/sink/shape cdcd/sink/transform cdcd/textfile
# The race detector needs a C compiler; without one the tests still run. It does not watch
# inside of what reads JSON, patterns and SQL, nor of what only tests use: that takes most
# of the time, to compile and to run, and is not ours. Nothing is inlined there (-l): what
# the others do to synchronise is to be seen.
UNWATCHED := encoding/json regexp strconv github.com/pingcap/tidb/pkg/parser/... \
	github.com/twmb/franz-go/... github.com/ory/dockertest/... github.com/docker/... \
	github.com/gogo/... google.golang.org/protobuf/...
RACE ?= $(if $(shell command -v "$${CC:-gcc}"),-race $(UNWATCHED:%='-gcflags=%=-race=false -l'))
# Packages under test at once, and tests of each. Most of them wait most of the time. Each
# may start servers of its own.
PROCS ?= 3
PARALLEL ?= 2
# How long the tests of one package may take.
TIMEOUT ?= 40m
# The name of the only test to run.
ONLY =
# An empty directory for internal/tools/rerun. make test writes the events of each step to
# <step>.json there, and finally the names of the failed steps to the file failed.
RESULTS =
# tests runs the step $1: the packages $3 with the flags $2. make lint vets them.
tests = $(if $(strip $3),$(TOOL) gotestsum --format pkgname $(if $(RESULTS),--jsonfile "$(RESULTS)/$1.json") -- \
	$2 -vet=off -shuffle=on $(if $(ONLY),-run '^$(ONLY)$$') \
	-timeout=$(TIMEOUT) -p $(PROCS) -parallel $(PARALLEL) $3,true) || failed="$$failed $1"
# TestCombination is not built with the race detector, so it needs a step of its own.
COMBINATION = $(and $(RACE),$(filter TestCombination,$(or $(ONLY),TestCombination)),$(filter cdcd/connector,$(LIST)))

.DEFAULT_GOAL := help

help: ## list these commands
	@sed -n 's/^\([a-z-]*\):.*## /\1\t/p' $(MAKEFILE_LIST) | awk -F'\t' '{printf "  make %-9s %s\n", $$1, $$2}'

demo: ## start a real MySQL and cdcd, change rows, watch the events (DEMO_EXIT=1 ends after 20)
	$(GO) run ./internal/tools/demo

# The servers keep their data in memory where 8 GB are free there. The long runs write too much.
IN_MEMORY = $(shell df -k /dev/shm 2>/dev/null | awk 'NR == 2 && $$4 > 8e6 {print "/dev/shm"}')

test: fetch ## run every test on real servers (PKGS=./binlog narrows it)
	$(if $(RACE),,@echo 'no C compiler found: the tests run without the race detector')
	@$(TOOL) gotestsum --version
	@failed=; export CDCD_TEST_DATA=$${CDCD_TEST_DATA-$(if $(CDCD_TEST_ALL),,$(IN_MEMORY))}; \
	$(call tests,race,$(RACE),$(filter-out $(PLAIN),$(LIST))); \
	$(call tests,plain,,$(filter $(PLAIN),$(LIST))); \
	$(call tests,combination,-run '^TestCombination$$',$(COMBINATION)); \
	$(if $(filter ./...,$(PKGS)),$(MAKE) -C clients test,true) || failed="$$failed clients"; \
	$(if $(RESULTS),echo $$failed > "$(RESULTS)/failed";) \
	test -z "$$failed"

test-all: export CDCD_TEST_ALL = 1
test-all: TIMEOUT = 2h
test-all: test combinations differential ## the same, on older servers too (MySQL 5.6 and 5.7, MariaDB 10.5 and 11.4), and an hour of faults

combinations: ## run 50,000 random connector configurations in process (CDCD_COMBINATIONS, CDCD_SEED)
	CDCD_COMBINATIONS=$${CDCD_COMBINATIONS:-50000} $(GO) test ./connector -run '^TestCombination$$' -count=1 -v -timeout=1h

differential: ## compare 20,000 random cases of transforms with the real Java classes (CDCD_CASES, CDCD_SEED, CDCD_CLASS)
	CDCD_CASES=$${CDCD_CASES:-20000} CDCD_SEED=$${CDCD_SEED:-$$(date +%s)} $(GO) test ./internal/suite/differential -count=1 -v -timeout=1h

# How long make chaos goes on, and with how many brokers.
CHAOS_MINUTES ?= 20
CHAOS_BROKERS ?= 1

chaos: fetch ## break a cluster of three at random (CHAOS_MINUTES, CHAOS_BROKERS=3, CDCD_SEED)
	CDCD_CHAOS_MINUTES=$(CHAOS_MINUTES) CDCD_CHAOS_BROKERS=$(CHAOS_BROKERS) \
		$(GO) test ./internal/suite/clustertest -run '^TestChaos$$' -count=1 -v -timeout=$$(($(CHAOS_MINUTES) + 20))m

failover: fetch ## measure failovers (CDCD_FAILOVER_KILLS, _STOPS, _ROLLS, _ROWS a second, _BINLOG_MB)
	CDCD_FAILOVER=1 $(GO) test ./internal/suite/clustertest -run '^TestFailover$$' -count=1 -v -timeout=1h

scale: fetch ## measure 10,000 tables and 200 connectors (CDCD_SCALE_TABLES, _CONNECTORS)
	CDCD_SCALE=1 $(GO) test ./internal/suite/clustertest -run '^TestScale' -count=1 -v -timeout=1h

parity: fetch ## run the real Debezium beside cdcd, and compare (CASES=part of the names; KEEP=1 records)
	CDCD_PARITY=$(or $(CASES),all) CDCD_PARITY_KEEP=$(KEEP) $(GO) test ./internal/suite/parity -count=1 -v -timeout=90m

lint: ## formatting, vet, linters, exported names and dead code: prints nothing to mend when clean
	$(TOOL) golangci-lint config verify
	$(TOOL) golangci-lint fmt --diff
	$(GO) vet ./...
	$(TOOL) golangci-lint run ./...
	$(GO) run ./internal/tools/api
	@scripts=$$(git ls-files '*.py' ':!clients'); for check in 'ruff check --quiet' 'ruff format --quiet --diff' 'mypy --no-error-summary'; do \
		$(PYTHON) -m $$check $$scripts || exit 1; done
	@dead=$$($(TOOL) deadcode -test ./...) && test -z "$$dead" || { echo "dead code:"; echo "$$dead"; exit 1; }
	shellcheck deploy/package/*.sh
	$(MAKE) -C clients lint

fmt: ## rewrite the Go and Python files in the house format
	$(TOOL) golangci-lint fmt
	$(PYTHON) -m ruff format --quiet .

# What the benchmarks do, as flags of the test: see internal/suite/bench.
BENCH ?=
contest = cd internal/suite/bench && $(GO) test -run='^TestContest$$' -count=1 -timeout=1h -args $1 $(BENCH)

bench: fetch ## measure Debezium, a plain program and cdcd in turns, in 15 minutes (BENCH=-scale=0.01 to try)
	$(call contest,-scale=1 -only='txn|sparse|Snapshot|Latency|Start|Idle')

bench-quick: fetch ## measure cdcd alone in two minutes, stage by stage and as a whole
	$(GO) test -run='^$$' -bench='Rows/table=ten|Append/config=plain|Pipeline|Broker/codec=none' \
		-benchtime=100ms -count=6 ./binlog ./sink/format ./connector ./sink/kafka
	$(call contest,-scale=0.5 -by=cdcd -only='txn100$$|big|Latency')

# Where make build, make install and make package write.
BIN = bin
PREFIX ?= /usr/local
DIST = dist
FORMATS = tar deb rpm
MAINTAINER = cdcd maintainers

build: ## the static binary, bin/cdcd, and the licences that go with it
	CGO_ENABLED=0 $(GO) build -trimpath -o "$(BIN)/cdcd" ./cmd/cdcd
	$(GO) run ./internal/tools/licences > "$(BIN)/licences.txt"

install: build ## install the binary, systemd unit, completion, man page and docs (PREFIX, DESTDIR)
	deploy/package/install.sh "$(BIN)" "$(PREFIX)" "$(DESTDIR)$(PREFIX)"

package: build ## a tarball, a deb and an rpm in dist (FORMATS=deb for one of them)
	GO="$(GO)" MAINTAINER="$(MAINTAINER)" deploy/package/build.sh "$(BIN)" "$(DIST)" $(FORMATS)

fetch: ## download the test servers into the cache, once
	$(GO) run ./internal/tools/fetch

.PHONY: help demo test test-all combinations differential chaos failover scale parity lint fmt bench bench-quick build install package fetch
