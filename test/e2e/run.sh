#!/usr/bin/env bash
# Runs the tests of a compiled test binary side by side, each in a process and in namespaces of
# its own: test/e2e/run.sh BINARY [TEST FLAG...]
set -euo pipefail
cd "$(dirname "$0")"
unset GOGC # the nodes collect garbage as they do in production, and the tests check their memory

# one NAME BINARY FLAG... runs one test, and prints its log only if it fails.
one() {
	local name=$1 log result=ok times TIMEFORMAT='%0R s, %0U+%0S s of CPU'
	shift
	log=$(mktemp)
	times=$({ time ../isolate.sh --net "$@" -test.run "^$name\$" -test.parallel 4 -test.timeout 60m >"$log" 2>&1; } 2>&1) || result=FAIL
	[ $result != FAIL ] || cat "$log"
	rm "$log"
	printf '%-4s %s (%s)\n' $result "$name" "$times"
	[ $result != FAIL ]
}
export -f one

# Without network namespaces the tests could take each other's ports.
lanes=3
unshare --net true 2>/dev/null || lanes=1

# The longest tests start first, so that none of them runs alone at the end.
longest='^Test(ChaosCommand|Kill|Files|Clients|VolumeClients|S3Scripts|AWSScripts)$'
# These tests check rates and latencies, so each runs alone, after the others.
alone=(TestCSITakeover TestVolumeLimits TestRollingUpgrade)
names=$("$1" -test.list '^Test' | grep -vxF "$(printf '%s\n' "${alone[@]}")")
status=0
{ grep -E "$longest" <<<"$names"; grep -vE "$longest" <<<"$names"; } | xargs -P $lanes -I{} bash -c 'one "$@"' bash {} "$@" || status=1
for name in "${alone[@]}"; do one "$name" "$@" || status=1; done
exit $status
