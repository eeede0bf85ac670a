# Runs at the end of each boot of TestPackageUnderSystemd's guest.
exec 2>&1
trap '[ $? = 0 ] || { systemctl --no-pager list-jobs; journalctl --no-pager -b -n 150; }' EXIT
. /common.sh
export SYSTEMD_PAGER= HOME=/root

pid() { systemctl show -P MainPID cairn; }

first() {
	apt-get install -y /dist/*.deb
	mkdir /srv/cairn/disk0
	chown cairn: /srv/cairn/disk0
	echo 'disks: [/srv/cairn/disk0]' >>/etc/cairn/node.yaml
	bootstrap
	systemctl enable --now cairn
	cairn ready --wait 5m
	store

	cairn volume create db --size 1GiB
	systemctl start cairn-volume@db
	mkfs.ext4 -q /dev/disk/by-id/cairn-db
	cairn fs create home
	mkdir /srv/db /srv/home
	grep -o '/dev/disk/by-id/cairn-db .*' /usr/lib/systemd/system/cairn-volume@.service >>/etc/fstab
	cairn fs show home | grep -o 'home:/ .* fuse.cairn .*' | awk '{ $2 = "/srv/home"; print }' >>/etc/fstab
	install -D -m 0600 /var/lib/cairn/credentials /root/.aws/credentials
	systemctl daemon-reload
	systemctl start srv-db.mount srv-home.mount

	# Neither an upgrade nor a reload disturbs any of the three.
	before=$(pid)
	dpkg -i /dist/*.deb
	systemctl reload cairn
	[ "$(pid)" = "$before" ]

	# No sync: the shutdown must unmount both before it stops the node.
	head -c 4M /dev/urandom >/random
	cp /random /srv/db/
	cp /random /srv/home/
}

second() {
	# Nothing is started by hand. The mounts are "nofail", so the boot does not wait for them.
	timeout 5m sh -c 'until mountpoint -q /srv/db && mountpoint -q /srv/home; do sleep 2; done'
	cmp /random /srv/db/random
	cmp /random /srv/home/random
	[[ $(findmnt -no SOURCE /srv/db) = /dev/nbd* ]]
	cairn ready --wait 1m
	stored
	[ "$(systemctl show -P NRestarts cairn)" = 0 ]
	[ -z "$(systemctl --failed --no-legend)" ]
	[ -z "$(journalctl -q -b -1 -u 'cairn*' -u 'srv-*' | grep -E 'timed out|Failed with result')" ]
	# The unit's restrictions let the node find its address.
	[[ $(cairn node list) = *10.0.2.15:7400* ]]

	systemctl stop cairn-volume@db srv-home.mount
	dpkg --remove cairn
	[ "$(pid)" = 0 ]
	[ -e /var/lib/cairn/node.json ]
}

boot=first
[ ! -e /random ] || boot=second
$boot
echo "PASSED the $boot boot"
