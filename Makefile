# CONTRIBUTING.md describes these targets. test/run.sh has the steps of the three that test.

VERSION := $(shell git describe --always --dirty --tags 2>/dev/null || echo unknown)
LDFLAGS := -s -w -X github.com/cairn-storage/cairn/node.Version=$(VERSION)

.PHONY: run build check test test-all bench profile generate

run: build
	./bin/cairn dev

build:
	CGO_ENABLED=0 go build -trimpath -ldflags '$(LDFLAGS)' -o bin/cairn ./cmd/cairn

check test test-all:
	./test/run.sh $@

bench: build
	./bench/run.sh

profile: build
	./bench/profile.sh

generate:
	go run -C test/tools ./protogen ../../proto
	UPDATE_DOCS=1 go test -count=1 -run '^Test(Config|AdminAPI|CLI)Reference$$' ./node/config ./server/admin ./cmd/cairn/cli
