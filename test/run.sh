#!/usr/bin/env bash
# The test targets of the Makefile: test/run.sh check|test|test-long|test-all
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
	./internal/schedule/... ./node/dispatch/... ./node/pebblesched/... ./fileapi/fusefs/... ./fileapi/nfs/...
	./node/offsite/... ./server/offsite/... ./internal/offsite/... ./test/offsite/...
)

tmp=$(mktemp -d)
trap 'wait; rm -r "$tmp"' EXIT
touch "$tmp/skips" "$tmp/summary"

# A check that cannot run prints the reason as its last line, and exits with this status.
not_run=77

# step NAME COMMAND... runs a command, prefixes its output and records its result.
# A failure does not stop the other steps.
step() {
	local name=$1 status=0 result note= TIMEFORMAT='%0R s, %0U+%0S s of CPU'
	local log=$tmp/$name.log skips=$tmp/$name.skips
	shift
	printf '== %-10s started (at %d s)\n' "$name" $SECONDS
	{ time "$@" 2>&1; } 2>"$tmp/$name.time" | sed -u "/\[no test files\]$/d; s/^/$name: /" | tee -a "$tmp/log" "$log" || status=$?
	case $status in
	0) result=passed ;;
	"$not_run") result="NOT RUN" ;;
	*) result=FAILED ;;
	esac
	if [ -s "$skips" ]; then
		note="; skipped tests: $(wc -l <"$skips")"
		cat "$skips" >>"$tmp/skips"
	fi
	if [ $status = $not_run ]; then
		result="$result: $(tail -n 1 "$log" | cut -d ' ' -f 2-)"
	else
		result="$result in $(<"$tmp/$name.time")"
	fi
	printf '== %-10s %s (at %d s)%s\n' "$name" "$result" $SECONDS "$note" | tee -a "$tmp/summary"
}

# listed AREA... prints the package and the name of each test that test/long.txt has in those areas.
listed() { awk -v areas=" $* " 'NF && index(areas, " " $1 " ") { print $2, $3 }' test/long.txt; }

# The tests of the area "race" are long only under the race detector.
areas=$(awk '/^[a-z]/ && $1 != "race" { print $1 }' test/long.txt | sort -u | xargs)

# selector wraps the test binaries of a step. It is set by without and only.
selector=

# without AREAS COMMAND... runs a command of a step without the long tests of those areas.
without() {
	listed $1 >"$tmp/$name.list"
	selector="$PWD/test/select.sh skip $tmp/$name.list" "${@:2}"
}

# only TESTS COMMAND... runs some of the lines of listed. For a subtest it runs the whole test,
# because a subtest may depend on those before it.
only() {
	[ -n "$1" ] || { echo "test/long.txt has no test for this step"; return $not_run; }
	sed -E 's|( [^/]*)/.*|\1|' <<<"$1" | sort -u >"$tmp/$name.list"
	selector="$PWD/test/select.sh run $tmp/$name.list" "${@:2}" $(sed 's|^|./|; s| .*||' "$tmp/$name.list" | uniq)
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
gotest() { cachedtest -count=1 -timeout=60m -exec="$selector $PWD/test/isolate.sh" "$@"; }

# e2e NAMES FLAG... runs the end-to-end tests of those names.
e2e() { test/e2e/run.sh "$tmp/e2e.test" "${@:2}" <<<"$1" | report "$(wc -l <<<"$1")"; }
e2e_names() { "$tmp/e2e.test" -test.list '^Test'; }

# short_e2e runs them without the long tests and subtests.
short_e2e() {
	local long
	long=$(listed $areas | sed -n 's|^test/e2e ||p')
	e2e "$(e2e_names | grep -vxF "$long")" -test.skip="$(sed 's|/|$/^|g; s|.*|^&$|' <<<"$long" | paste -sd '|')"
}

# These settings avoid page faults, which the race detector's shadow memory triples. The heap stays
# mapped, and the shadow of a buffer of up to 64 MiB is cleared in place instead of mapped again.
keep_heap=madvdontneed=0
keep_shadow=clear_shadow_mmap_threshold=$((64 << 20))

# racetest also keeps the heap small.
racetest() {
	GORACE="$keep_shadow ${GORACE:-}" CGO_ENABLED=1 \
		gotest -race -exec="env GOGC=200 GODEBUG=$keep_heap $selector $PWD/test/isolate.sh" "$@"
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
	[ -x "$tsc" ] || { echo "TypeScript is missing; make test installs it, with npm"; return $not_run; }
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

# short_race leaves out what -short skips without listing it: the unit tests have run it.
short_race() { skips=/dev/null without "$areas race" racetest -short "${core[@]}"; }

# long_tests AREA... runs the tests that `make test` leaves out.
long_tests() {
	local plain e2e
	plain=$(listed $(printf '%s\n' "$@" | grep -vx race))
	e2e=$(sed -n 's|^test/e2e \([^/]*\).*|\1|p' <<<"$plain" | sort -u)
	plain=$(sed '\|^test/e2e |d' <<<"$plain")
	[ -z "$e2e" ] || step e2e e2e "$e2e"
	[ -z "$plain" ] || step long only "$plain" gotest
	[[ " $* " != *" race "* ]] || step race only "$(listed race)" racetest -short
}

# The stages of test-all, which takes hours. STAGES selects some of them.
stage_e2e() {
	static_checks # first: even at a low priority, they would delay TestRollingUpgrade
	step e2e e2e "$(e2e_names)" -long -nfs-guest -rebuild 1024 -movement 2048
}
# The stage race runs these tests too, but not at their real speed.
stage_long() { step long only "$(listed $areas | grep -v -e '^test/e2e ' -e '^test/console ')" gotest; }
stage_race() {
	step race racetest -timeout=2h $(except ./test/e2e ./test/console ./test/kubernetes) &
	step mutations go run ./test/sabotage
	step fuzz test/fuzz.sh
	wait
}
stage_console() { step console gotest -parallel=2 ./test/console; }
stage_kubernetes() { step kubernetes gotest ./test/kubernetes; }
stage_chaos() { step chaos chaos; }
all_stages="e2e long race console kubernetes chaos"

go build -o "$tmp/report" ./test/report
left= # what the target leaves out, for the summary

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
	step e2e short_e2e &
	step compile compile ./...
	CGO_ENABLED=1 step build-race compile -race "${core[@]}"
	static_checks
	wait
	# Steps that mostly wait come first, so that both cores are busy until the end.
	{
		step cluster without "$areas" gotest -parallel=4 ./test/cluster
		step console without "$areas" gotest -parallel=2 ./test/console
		step unit-late without "$areas" gotest "${late[@]}"
	} &
	{
		step compat without "$areas" gotest -parallel=4 ./test/compat
		step race short_race
	} &
	step unit without "$areas" gotest $(except "${clusters[@]}" "${late[@]}")
	wait
	left="$(listed $areas | wc -l) long tests, and $(listed race | wc -l) more under the race detector, are left to make test-long and make test-all"
	;;
test-long)
	chosen=${AREA:-$areas race}
	chosen=${chosen//,/ }
	for area in $chosen; do
		if [[ " $areas race " != *" $area "* ]]; then
			echo "there is no area \"$area\"; set AREA to some of: $areas race" >&2
			exit 2
		fi
	done
	build
	long_tests $chosen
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
	[ "$stages" = "$all_stages" ] || left="only these stages ran, because STAGES is set: $stages"
	export TEST_CAIRN_ALL=1 TEST_CAIRN_TOOLS=${TEST_CAIRN_TOOLS:-${XDG_CACHE_HOME:-$HOME/.cache}/cairn-test-tools}
	build
	export TEST_CAIRN_DIST=$tmp/dist
	step build-dist go build -C deploy/dist -o "$TEST_CAIRN_DIST"
	for stage in $stages; do
		"stage_$stage"
	done
	;;
*)
	echo "usage: $0 check|test|test-long|test-all" >&2
	exit 2
	;;
esac

if [ -s "$tmp/skips" ]; then
	printf '\nSkipped:\n'
	sort -u "$tmp/skips" | sed 's/^/  /'
fi
echo
cat "$tmp/summary"
[ -z "$left" ] || echo "$left"
if grep -q FAILED "$tmp/summary"; then
	# The first failures again, without the nodes' logs, for those who see only the end of the output.
	grep -v ' level=[A-Z]* ' "$tmp/log" | grep -E -m 3 -A 7 -e '--- FAIL|Error Trace:|: (panic|fatal error): |DATA RACE' | tr -s ' \t' ' ' | cut -c 1-240 || true
	grep -E -e '--- FAIL|: FAIL\s|: waited in vain' "$tmp/log" | cut -c 1-240 | head -n 12 || true
	exit 1
fi
verdict="all passed in $SECONDS s"
missing=$(awk '$3 == "NOT" { print $2 }' "$tmp/summary" | xargs)
[ -z "$missing" ] || verdict="NOT RUN: $missing; the other steps passed in $SECONDS s"
echo "$verdict; $(sort -u "$tmp/skips" | wc -l) skipped tests are listed above"
