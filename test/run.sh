#!/usr/bin/env bash
# The three test targets of the Makefile: test/run.sh check|test|test-all
# docs/internals/testing.md says what each one runs.
set -euo pipefail
cd "$(dirname "$0")/.."
target=${1:-test}

# Compiling takes about half of the time, so every step uses the same flags and shares one
# build: no profile-guided optimization, no debug information, and no inlining in code
# whose speed no test measures. The tools run at a low priority, so that tests with deadlines
# get the processor first.
GOFLAGS="$(go env GOFLAGS) -trimpath -pgo=off -toolexec=nice -gcflags=all=-dwarf=false"
for cold in github.com/{aws,redis,twmb,parquet-go,nats-io,rabbitmq,eclipse,prometheus,getsentry,gogo,spf13,go-jose,fxamacker} \
	go.opentelemetry.io github.com/cairn-storage/cairn/{cmd,chaos,test,account/api}; do
	GOFLAGS+=" '-gcflags=$cold/...=-dwarf=false -l'"
done
export TEST_CAIRN_WEB=${TEST_CAIRN_WEB:-${XDG_CACHE_HOME:-$HOME/.cache}/cairn-test-web}
export GOFLAGS CGO_ENABLED=0 GOGC=400 AWS_EC2_METADATA_DISABLED=true

# The concurrent core, which `make test` runs a second time, with -short, under the race detector.
core=(
	./node/raftgroup/... ./node/raftlog/... ./node/blob/... ./node/data/... ./node/journal/...
	./blockapi/volume/... ./fileapi/mount/... ./objectapi/s3api/... ./internal/arena/...
	./node/fabric/... ./node/meta/... ./node/root/... ./remote/... ./server/remote/... ./blockapi/host/... ./fileapi/intent/...
	./internal/schedule/... ./node/dispatch/...
)

tmp=$(mktemp -d)
trap 'wait; rm -r "$tmp"' EXIT
skips=$tmp/skips
touch "$skips"

# step NAME COMMAND... runs a command, prefixes its output and records whether it failed.
# A failure does not stop the other steps.
step() {
	local name=$1 result=passed TIMEFORMAT='%0R s, %0U+%0S s of CPU'
	shift
	printf '== %-10s started (at %d s)\n' "$name" $SECONDS
	{ time "$@" 2>&1; } 2>"$tmp/$name.time" | sed -u "/\[no test files\]$/d; s/^/$name: /" | tee -a "$tmp/log" || result=FAILED
	printf '== %-10s %s in %s (at %d s)\n' "$name" $result "$(<"$tmp/$name.time")" $SECONDS | tee -a "$tmp/summary"
}

# except PATTERN... lists the module's packages that match no pattern.
except() { go list ./... | grep -vxFf <(go list "$@"); }

# report TOTAL turns verbose test output into numbered results, and records skipped tests.
report() { "$tmp/report" -total "$1" -skips "$skips"; }

# cachedtest FLAG... PACKAGE... runs go test. A flag's value must follow an equals sign.
cachedtest() {
	local total
	total=$(printf '%s\n' "$@" | grep -v '^-' | xargs go list -e | wc -l)
	go test -v -vet=off "$@" | report "$total"
}

# gotest runs tests afresh. The time limit is for hangs, and leaves room for a slow machine.
gotest() { cachedtest -count=1 -timeout=60m -exec="$PWD/test/isolate.sh" "$@"; }
e2e() { test/e2e/run.sh "$tmp/e2e.test" "$@" | report "$("$tmp/e2e.test" -test.list '^Test' | wc -l)"; }

# These settings avoid page faults, which the race detector's shadow memory triples. The heap stays
# mapped, and the shadow of a buffer of up to 64 MiB is cleared in place instead of mapped again.
keep_heap=madvdontneed=0
keep_shadow=clear_shadow_mmap_threshold=$((64 << 20))

# racetest also keeps the heap small.
racetest() {
	GORACE="$keep_shadow ${GORACE:-}" CGO_ENABLED=1 \
		gotest -race -exec="env GOGC=200 GODEBUG=$keep_heap $PWD/test/isolate.sh" "$@"
}

format() {
	local files
	files=$(git ls-files -z --cached --others --exclude-standard '*.go' | xargs -0 ls -d 2>/dev/null | xargs gofmt -l)
	[ -z "$files" ] || { printf 'run gofmt -w on:\n%s\n' "$files"; return 1; }
}
vet() { go vet ./... && go vet -C test/tools ./... && go vet -C deploy/dist .; }

generated() { go run -C test/tools ./protogen -check ../../proto && test/templ.sh -check; }

# types checks the JSDoc annotations of the console's modules.
types() {
	local tsc=$TEST_CAIRN_WEB/node_modules/.bin/tsc
	[ -x "$tsc" ] || { echo "JSDoc types: make test installs TypeScript, with npm" >>"$skips"; return; }
	nice "$tsc" --project server/console/ui/static
}

static_checks() {
	step format format
	step generated generated
	step types types
	step vet vet
	step lint nice test/lint.sh
}

# compile PACKAGE... builds the tests' packages without linking or running them.
compile() { nice go list -export -test -deps "$@" >/dev/null; }

# chaos injects each kind of fault once, into nodes and mounts that exit on a data race.
# The race detector makes them several times slower; TestRollingUpgrade checks the real stall limit.
chaos() {
	CGO_ENABLED=1 go build -race -o "$tmp/cairn-race" ./cmd/cairn || return
	GODEBUG=$keep_heap GORACE="$keep_shadow halt_on_error=1" \
		"$TEST_CAIRN_BINARY" chaos "$(mktemp -d)" --binary "$tmp/cairn-race" --hold 2s --max-stall 1m --throttle-after 15s --heal-timeout 30m
}

# wrap_aws shortens the start of aws, which the tests run hundreds of times. pyenv's shim adds half
# to its time. Python's search for garbage, during the imports and at exit, takes 40 % of the rest.
wrap_aws() {
	local aws dir=$tmp/aws
	if aws=$(pyenv which aws 2>/dev/null) && [[ $(command -v aws) == */shims/aws ]]; then
		PATH=$(dirname "$aws"):$PATH
	fi
	aws=$(command -v aws) || return 0
	mkdir "$dir"
	echo 'import atexit, gc; gc.disable(); atexit.register(gc.freeze)' >"$dir/sitecustomize.py"
	printf '#!/bin/sh\nPYTHONPATH=%q exec %q "$@"\n' "$dir" "$aws" >"$dir/aws"
	chmod +x "$dir/aws"
	PATH=$dir:$PATH
}

# build compiles the product once, for all tests that run it, and the end-to-end tests.
build() {
	step install test/install.sh &
	step build go build -ldflags=-w -o "$tmp/bin/cairn" ./cmd/cairn
	step build-e2e go test -c -vet=off -o "$tmp/e2e.test" ./test/e2e
	step build-csi go tool -C test/tools -n csi-sanity # into the cache, as its test has no network
	wait
	wrap_aws
	export TEST_CAIRN_BINARY=$tmp/bin/cairn
	! grep -q FAILED "$tmp/summary"
}

# The tests of these packages read the whole tree, which the test cache does not notice.
uncached=(./test/layers ./test/sabotage ./test/docs)
clusters=(./test/cluster ./test/compat ./test/console ./test/e2e)
# The unit tests outlast the steps beside them, so these follow the step that ends first.
late=(./server/... ./test/docs ./test/layers ./test/offsite)

# The stages of test-all, which takes hours. STAGES selects some of them.
stage_e2e() {
	static_checks # first: even at a low priority, they would delay TestRollingUpgrade
	step e2e e2e -long -nfs-guest -rebuild 1024 -movement 2048
}
stage_race() {
	step race racetest -timeout=2h $(except ./test/e2e ./test/console ./test/kubernetes) &
	step mutations go run ./test/sabotage
	step fuzz test/fuzz.sh
	wait
}
stage_console() { step console gotest -parallel=2 ./test/console; }
stage_kubernetes() { step kubernetes gotest ./test/kubernetes; }
stage_chaos() { step chaos chaos; }
all_stages="e2e race console kubernetes chaos"

go build -o "$tmp/report" ./test/report

# Only work of low priority runs beside the end-to-end tests: their dozens of processes would
# starve other tests. Steps that need the same packages follow each other, because two go
# commands would both compile them.
case $target in
check)
	# -exec would turn the test cache off, so these tests share one mount namespace.
	step unit cachedtest -short $(except "${uncached[@]}" "${clusters[@]}")
	step tree gotest -short "${uncached[@]}"
	static_checks
	;;
test)
	build
	step e2e e2e &
	step compile compile ./...
	CGO_ENABLED=1 step build-race compile -race "${core[@]}"
	static_checks
	wait
	{
		step cluster gotest -parallel=4 ./test/cluster
		step console gotest -parallel=2 ./test/console
	} &
	{
		skips=/dev/null step race racetest -short "${core[@]}" # unit runs the tests that -short skips
		step compat gotest -parallel=4 ./test/compat
		step unit-late gotest "${late[@]}"
	} &
	step unit gotest $(except "${clusters[@]}" "${late[@]}")
	wait
	;;
test-all)
	stages=${STAGES:-$all_stages}
	stages=${stages//,/ }
	for stage in $stages; do
		if ! declare -F "stage_$stage" >/dev/null; then
			echo "there is no stage \"$stage\"; set STAGES to some of: $all_stages" >&2
			exit 2
		fi
	done
	[ "$stages" = "$all_stages" ] || echo "all stages except $stages: STAGES is set" >>"$skips"
	export TEST_CAIRN_ALL=1 TEST_CAIRN_TOOLS=${TEST_CAIRN_TOOLS:-${XDG_CACHE_HOME:-$HOME/.cache}/cairn-test-tools}
	build
	export TEST_CAIRN_DIST=$tmp/dist
	step build-dist go build -C deploy/dist -o "$TEST_CAIRN_DIST"
	for stage in $stages; do
		"stage_$stage"
	done
	;;
*)
	echo "usage: $0 check|test|test-all" >&2
	exit 2
	;;
esac

if [ -s "$skips" ]; then
	printf '\nSkipped:\n'
	sort -u "$skips" | sed 's/^/  /'
fi
echo
cat "$tmp/summary"
if grep -q FAILED "$tmp/summary"; then
	# The first failures again, without the nodes' logs, for those who see only the end of the output.
	grep -v ' level=[A-Z]* ' "$tmp/log" | grep -E -m 3 -A 7 -e '--- FAIL|Error Trace:|: (panic|fatal error): |DATA RACE' | tr -s ' \t' ' ' | cut -c 1-240 || true
	grep -E -e '--- FAIL|: FAIL\s|: waited in vain' "$tmp/log" | cut -c 1-240 | head -n 12 || true
	exit 1
fi
echo "all passed in $SECONDS s; $(sort -u "$skips" | wc -l) skipped tests are listed above"
