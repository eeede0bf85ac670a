#!/usr/bin/env bash
# Runs tests of a compiled test binary side by side, each in a process and in namespaces of its own:
#
#	BINARY -test.list . | test/e2e/run.sh BINARY [TEST FLAG...]
#
# The output is that of `go test -v`, with a result line for each test. test/report shortens it.
set -euo pipefail
cd "$(dirname "$0")"
unset GOGC # the nodes collect garbage as they do in production, and the tests check their memory

# one NAME BINARY FLAG... runs one test. The lock keeps its output in one piece.
one() {
	local name=$1 log result=ok times TIMEFORMAT='%0R s, %0U+%0S s of CPU'
	shift
	log=$(mktemp)
	times=$({ time ../isolate.sh --net "$@" -test.run "^$name\$" -test.v -test.parallel 4 -test.timeout 60m >"$log" 2>&1; } 2>&1) || result=FAIL
	printf '\n%-4s\ttest/e2e\t%s (%s)\n' $result "$name" "$times" >>"$log"
	flock "$1" cat "$log"
	rm "$log"
	[ $result != FAIL ]
}
export -f one

# Without network namespaces the tests could take each other's ports.
lanes=3
unshare --net true 2>/dev/null || lanes=1

# The longest tests start first, so that none of them runs alone at the end.
longest='^Test(ChaosCommand|Kill|Clients|VolumeClients|S3Scripts|AWSScripts|ZoneAndNodeAreLost)$'
# These tests check rates, latencies and timeouts, so each runs alone, after the others.
alone='^Test(CSITakeover|Files|NFSGuest|PackageUnderSystemd|VolumeLimits|VolumeMapFaults|RollingUpgrade)$'
names=$(cat)
status=0
{ sed -En "/$longest/p" <<<"$names"; sed -E "/$longest/d; /$alone/d" <<<"$names"; } |
	xargs -r -P $lanes -I{} bash -c 'one "$@"' bash {} "$@" || status=1
for name in $(grep -E "$alone" <<<"$names"); do one "$name" "$@" || status=1; done
exit $status
