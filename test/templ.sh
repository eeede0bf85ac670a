#!/usr/bin/env bash
# Generates the Go code of the console's templates. With -check, it only reports whether that is up to date.
set -euo pipefail
cd "$(dirname "$0")/.."
templ=$(go tool -C test/tools -n templ)
dir=server/console/ui
if [ "${1:-}" != -check ]; then
	cd $dir && exec "$templ" generate -log-level warn
fi
tmp=$(mktemp -d)
trap 'rm -r "$tmp"' EXIT
cp go.mod $dir/*.templ "$tmp"
(cd "$tmp" && "$templ" generate -log-level warn)
for file in "$tmp"/*_templ.go; do
	cmp -s "$file" "$dir/${file##*/}" || { echo "$dir/${file##*/} is out of date: run make generate"; exit 1; }
done
