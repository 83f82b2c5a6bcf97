# Tests and lints the consumer libraries. Each target downloads its dependencies.

GO ?= go
# Runs in the root of the repository, with the packages of internal/test/env/pythontest.
PYTHON := $(GO) -C .. run ./internal/tools/python
# These runs are too short to benefit from Java's optimizing compiler.
JVM := -XX:TieredStopAtLevel=1 -XX:+UseSerialGC
MVN := MAVEN_OPTS="$(JVM) $$MAVEN_OPTS" mvn -q -B -f java/pom.xml
# Use the system's SQLite if it is installed, which saves a minute of compiling.
TAGS := $(if $(wildcard /usr/include/sqlite3.h),libsqlite3)
# The SQLite driver needs cgo, which the Makefile of the repository disables.
CGO := CGO_ENABLED=1

test: test-go test-java test-python ## run the scenarios in testdata, or in the directory CDCD_SCENARIOS
lint: lint-go lint-java lint-python

test-go:
	$(CGO) $(GO) -C go test -tags=$(TAGS) -vet=off -count=1 .

test-java:
	$(MVN) test -DforkCount=0

test-python:
	$(PYTHON) -m pytest -q -p no:cacheprovider clients/python

lint-go:
	lint=$$($(GO) -C .. tool -modfile=internal/tools/tools.mod -n golangci-lint) && \
	for module in go go/example; do (cd $$module && $(CGO) "$$lint" run --build-tags=$(TAGS)) || exit 1; done

lint-java:
	$(MVN) test-compile checkstyle:check

lint-python:
	$(PYTHON) -m ruff check --quiet clients/python
	$(PYTHON) -m ruff format --quiet --diff clients/python
	$(PYTHON) -m mypy --no-error-summary clients/python/src clients/python/tests clients/python/example

example-go: ## build go/example/example and go/example/documents/documents
	$(CGO) $(GO) -C go/example build -tags=$(TAGS) -buildvcs=false
	$(CGO) $(GO) -C go/example/documents build -buildvcs=false

example-java: ## compile the examples and list their jars in java/target/classpath
	$(MVN) test-compile dependency:build-classpath -Dmdep.outputFile=target/classpath

.PHONY: test test-go test-java test-python lint lint-go lint-java lint-python example-go example-java
