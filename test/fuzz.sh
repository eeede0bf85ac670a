#!/usr/bin/env bash
# Runs every fuzzer for a number of inputs: test/fuzz.sh [COUNT]
set -euo pipefail
cd "$(dirname "$0")/.."
count=${1:-10000}
tmp=$(mktemp -d)
trap 'rm -r "$tmp"' EXIT

# The tests are built without -fuzz, whose coverage counters would have everything compiled again.
# The limit is a count: a time limit that ends while the fuzzer minimizes an input is reported
# as a failure of the test (go.dev/issue/75804).
dirs=$(git grep -l '^func Fuzz' -- '*_test.go' | xargs -n 1 dirname | sort -u)
status=0
for dir in $dirs; do
	go test -c -vet=off -ldflags='-s -w' -o "$tmp/test" "./$dir"
	for name in $("$tmp/test" -test.list '^Fuzz'); do
		echo "$dir $name"
		(cd "$dir" && "$tmp/test" -test.run '^$' -test.fuzz "^$name\$" -test.fuzztime "${count}x" -test.fuzzcachedir "$tmp") >"$tmp/log" 2>&1 ||
			{ cat "$tmp/log"; status=1; }
	done
done
exit $status
