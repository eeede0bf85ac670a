# CONTRIBUTING.md describes these targets. test/run.sh has the steps of those that test.

ifneq ($(shell uname -s),Linux)
$(error Cairn runs only on Linux: build it on a Linux host, virtual machine or container)
endif

BUILD := CGO_ENABLED=0 go build -trimpath -ldflags '-s -w'
ARCHS ?= amd64 arm64
PREFIX ?= /usr/local

.PHONY: run build install dist check test test-long test-all bench bench-compare profile generate

run: build
	./bin/cairn dev

build:
	$(BUILD) -o bin/cairn ./cmd/cairn

# Under sudo, which often hides Go, this installs what `make build` has built.
install: $(if $(and $(SUDO_USER),$(wildcard bin/cairn)),,build)
	PREFIX='$(PREFIX)' DESTDIR='$(DESTDIR)' ./deploy/install.sh

dist: build
	for arch in $(ARCHS); do GOARCH=$$arch $(BUILD) -o bin/$$arch/cairn ./cmd/cairn || exit; done
	rm -rf dist
	go run -C deploy/dist . -source ../.. -native ../../bin/cairn -out ../../dist $(ARCHS:%=../../bin/%/cairn)

check test test-long test-all:
	./test/run.sh $@

PEERS ?= $(HOME)/.cache/cairn-bench-peers
BENCH = PATH='$(PEERS)/bin':$$PATH go run ./bench -rows '$(ROWS)' -rounds $(or $(ROUNDS),5)

bench: build
	./bench/install.sh '$(PEERS)'
	$(BENCH)

bench-compare: build
	@test -n '$(BASE)' || { echo 'usage: make bench-compare BASE=COMMIT' >&2; exit 2; }
	rm -rf bin/base && mkdir bin/base && git archive -o bin/base.tar '$(BASE)' && tar -C bin/base -xf bin/base.tar
	$(MAKE) -C bin/base build && mv bin/base/bin/cairn bin/cairn-base && rm -r bin/base bin/base.tar
	$(BENCH) -base bin/cairn-base

# See https://go.dev/doc/pgo.
profile: build
	rm -f bench/out/*.prof
	$(BENCH) -profile -rounds 1
	go tool pprof -proto -output cmd/cairn/default.pgo bench/out/*.prof

generate:
	go run -C test/tools ./protogen ../../proto
	test/templ.sh
	UPDATE_DOCS=1 go test -count=1 -run '^Test(Config|AdminAPI|CLI)Reference$$' ./node/config ./server/admin ./cmd/cairn/cli
