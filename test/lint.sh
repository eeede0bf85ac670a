#!/usr/bin/env bash
# Runs staticcheck on the Go files that were added after the last release, tests included.
# Files that the release already had are not checked, also when they have moved.
set -euo pipefail
cd "$(dirname "$0")/.."
release=d3c8829

if ! git cat-file -e "$release^{commit}" 2>/dev/null; then
	echo "staticcheck skipped: commit $release is not in this checkout; run 'git fetch --unshallow'"
	exit
fi
tmp=$(mktemp -d)
trap 'rm -r "$tmp"' EXIT
git diff -M -l0 --name-only --diff-filter=A "$release" -- '*.go' >"$tmp/files"
[ -s "$tmp/files" ] || exit 0
mapfile -t packages < <(xargs -n 1 dirname <"$tmp/files" | sort -u | sed 's|^|./|')

go build -C test/tools -o "$tmp/staticcheck" honnef.co/go/tools/cmd/staticcheck
status=0
"$tmp/staticcheck" "${packages[@]}" >"$tmp/findings" || status=$?
# Status 1 with findings may concern old files only. Any other failure is the linter's own.
if [ $status -gt 1 ] || { [ $status = 1 ] && [ ! -s "$tmp/findings" ]; } || grep -q '(compile)$' "$tmp/findings"; then
	cat "$tmp/findings"
	exit 1
fi
awk -F: 'NR == FNR { added[$0]; next } $1 in added { print; found = 1 } END { exit found }' "$tmp/files" "$tmp/findings"
