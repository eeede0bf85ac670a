#!/bin/sh
# Stops the node when its package is removed, and not when it is upgraded. dpkg passes "remove",
# and rpm the number of versions that remain. A unit that runs another copy of cairn is left alone.
set -eu
case $1 in remove | 0) ;; *) exit 0 ;; esac
command -v systemctl >/dev/null || exit 0
if [ ! -d /run/systemd/system ]; then
	[ -e /etc/systemd/system/cairn.service ] || systemctl -q disable cairn || true
elif systemctl show -p ExecStart cairn | grep -q 'path=/usr/bin/cairn '; then
	systemctl -q disable --now cairn
fi
