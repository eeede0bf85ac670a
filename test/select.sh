#!/bin/sh
# Runs a test binary without, or with only, the tests that a list has for the package in the
# current directory. go test cannot do that, because its patterns apply to all packages.
#
#	test/select.sh skip|run LIST PROGRAM ARG...
#
# Each line of LIST is a package's directory and the name of a test or subtest.
set -eu
mode=$1
list=$2
shift 2
root=$(cd "$(dirname "$0")/.." && pwd -P)
here=$(pwd -P)
pattern=$(awk -v package="${here#"$root"/}" '$1 == package { gsub("/", "$/^", $2); print "^" $2 "$" }' "$list" | paste -sd '|')
exec "$@" "-test.$mode=${pattern:-^\$}"
