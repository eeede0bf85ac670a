#!/bin/sh
# Data, keys, the configuration and the user that owns them outlive the package, even a purge:
# the configuration names the disks and the root key, without which the data does not open.
set -eu
[ ! -d /run/systemd/system ] || systemctl daemon-reload || true
if [ "$1" = purge ] && [ ! -e /var/lib/cairn/node.json ] && ! grep -qsvE '^(#|$|dir: /var/lib/cairn$|nfs: :2049$|nbd_tls: \{ auto: true \}$)' /etc/cairn/node.yaml; then
	# The host never was a node, and the configuration is still the example.
	rm -f /etc/cairn/node.yaml
	rmdir /etc/cairn /var/lib/cairn /srv/cairn 2>/dev/null || true
fi
