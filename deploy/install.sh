#!/bin/sh
# Installs Cairn from a checkout with bin/cairn, or from an unpacked release archive.
#
#   PREFIX   where to install; /usr/local by default
#   DESTDIR  stage the files below this directory, and leave the host alone
#   BINARY   the program; bin/cairn by default
#
# The packages hold the files that this script stages. It never restarts a node, and never
# changes an existing configuration.
set -eu
umask 022
source=$(cd "$(dirname "$0")/.." && pwd)
binary=${BINARY:-$source/bin/cairn}
prefix=${PREFIX:-/usr/local}
root=${DESTDIR:-}
to=$root$prefix

fail() {
	echo "install.sh: $1" >&2
	exit 1
}
[ -x "$binary" ] || fail "$binary does not exist: run 'make build' first"
"$binary" version >/dev/null || fail "$binary does not run here: use the archive for $(uname -m)"
[ -n "$root" ] || [ "$(id -u)" = 0 ] || fail "run it as root, or set DESTDIR to stage the files"

# put FILE writes its input to a file. The rename leaves a running program undisturbed.
put() {
	mkdir -p "$(dirname "$1")"
	cat >"$1.new"
	chmod "${2:-644}" "$1.new"
	mv -f "$1.new" "$1"
}
# relocate FILE prints a file with the installed path of the program.
relocate() { sed -E "s#/usr(/local)?/bin/cairn#$prefix/bin/cairn#g" "$1"; }

put "$to/bin/cairn" 755 <"$binary"
# mount(8) looks for its helpers only in /sbin, which is /usr/sbin on most systems.
sbin=/usr/sbin
[ -n "$root" ] || sbin=/sbin
mkdir -p "$root$sbin"
ln -sfn "$prefix/bin/cairn" "$root$sbin/mount.fuse.cairn"

cd "$source"
for file in deploy/*.service; do
	relocate "$file" | put "$to/lib/systemd/system/${file##*/}"
done
for file in deploy/*.rules; do
	[ ! -e "$file" ] || relocate "$file" | put "$to/lib/udev/rules.d/${file##*/}"
done
find -L deploy -type f \( -name node.example.yaml -o -name 'compose*.yaml' -o -path 'deploy/prometheus/*' -o -path 'deploy/grafana/*' -o -path 'deploy/helm/*' \) ! -name '*.go' |
	while read -r file; do put "$to/share/cairn/${file#deploy/}" <"$file"; done
# The links between the pages work as they do in a checkout.
find README.md CHANGELOG.md SECURITY.md docs -type f | tar -cf - -T - | (mkdir -p "$to/share/doc/cairn" && tar -xf - --no-same-owner --no-same-permissions -C "$to/share/doc/cairn")
ln -sfn ../../cairn "$to/share/doc/cairn/deploy"
cd - >/dev/null

"$binary" completion bash | put "$to/share/bash-completion/completions/cairn"
"$binary" completion zsh | put "$to/share/zsh/site-functions/_cairn"
"$binary" completion fish | put "$to/share/fish/vendor_completions.d/cairn.fish"
mkdir -p "$to/share/man/man1"
"$binary" man "$to/share/man/man1"
gzip -9nf "$to"/share/man/man1/cairn*.1

[ -n "$root" ] || PREFIX=$prefix sh "$source/deploy/setup.sh" make
