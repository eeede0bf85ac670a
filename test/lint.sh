#!/usr/bin/env bash
# Runs staticcheck and tools/ifassign on the Go files that were added after the first release, tests included.
# Files that the release already had are not checked, even if they were moved or changed.
set -euo pipefail
cd "$(dirname "$0")/.."
release=d3c8829

if ! git cat-file -e "$release^{commit}" 2>/dev/null; then
	echo "commit $release is not in this checkout; run 'git fetch --unshallow'"
	exit 77 # test/run.sh reports that the check did not run
fi
tmp=$(mktemp -d)
trap 'rm -r "$tmp"' EXIT

# Renames are followed commit by commit. One diff against the release would take a file that
# was first moved and later rewritten for a new one.
{
	git log --reverse --topo-order --format= --name-status -M -l0 --diff-filter=ADR "$release..HEAD" -- '*.go'
	git diff --name-status -M --diff-filter=ADR HEAD -- '*.go'
	git ls-files --others --exclude-standard '*.go' | sed 's/^/A\t/'
} | awk -F'\t' '
	$1 == "A" { added[$2] }
	$1 == "D" { delete added[$2] }
	$1 ~ /^R/ && $2 in added { delete added[$2]; added[$3] }
	END { for (file in added) print file }' | sort >"$tmp/files"

# A line that the release had is exempt here too, because splitting a file moves it into a new one.
git grep -h 'if .*;' "$release" -- '*.go' | tr -d '\t' >"$tmp/released"
go test -C test/tools ./ifassign
go build -C test/tools -o "$tmp/ifassign" ./ifassign
xargs "$tmp/ifassign" <"$tmp/files" | while IFS=: read -r file line; do
	code=$(sed -n "${line}p" "$file" | tr -d '\t')
	grep -qxF -e "$code" "$tmp/released" || echo "$file:$line: assignment in an if header; give it a line of its own"
done | tee "$tmp/assignments"

staticcheck=$(go tool -C test/tools -n staticcheck)
# lint DIR checks the packages that the listed files on its input belong to.
lint() (
	cd "$1"
	mapfile -t packages < <(xargs -r -n 1 dirname | sort -u | sed 's|^|./|')
	[ ${#packages[@]} -gt 0 ] || exit 0
	status=0
	"$staticcheck" "${packages[@]}" >"$tmp/findings" || status=$?
	# Status 1 with findings may concern old files only. Any other failure is the linter's own.
	if [ $status -gt 1 ] || { [ $status = 1 ] && [ ! -s "$tmp/findings" ]; } || grep -q '(compile)$' "$tmp/findings"; then
		cat "$tmp/findings"
		exit 1
	fi
	awk -F: -v dir="${1#./}" 'NR == FNR { added[$0]; next } (dir $1) in added { print dir $0; found = 1 } END { exit found }' \
		"$tmp/files" "$tmp/findings"
)
sed '\|^test/tools/|d; \|^deploy/dist/|d' "$tmp/files" | lint ./
sed -n 's|^test/tools/||p' "$tmp/files" | lint ./test/tools/
sed -n 's|^deploy/dist/||p' "$tmp/files" | lint ./deploy/dist/
[ ! -s "$tmp/assignments" ]
