# The deb replaces an installation by the first release's manual.
. /common.sh

dpkg-deb -x /dist/*.deb /tmp/files
install /tmp/files/usr/bin/cairn /usr/local/bin/cairn
ln -s /usr/local/bin/cairn /sbin/mount.fuse.cairn
useradd --system --home-dir /var/lib/cairn --shell /usr/sbin/nologin cairn
install -d -m 0700 -o cairn -g cairn /var/lib/cairn
printf 'name: a1\nzone: a\ndir: /var/lib/cairn\nadvertise: 127.0.0.1:7400\n' >/tmp/node.yaml
install -D -m 0640 -g cairn /tmp/node.yaml /etc/cairn/node.yaml
sed s,/usr/bin,/usr/local/bin, /tmp/files/usr/lib/systemd/system/cairn.service >/etc/systemd/system/cairn.service
systemctl enable cairn
bootstrap
start /etc/systemd/system/cairn.service
store

dpkg -i /dist/*.deb </dev/null 2>/tmp/warnings
grep '/usr/local/bin/cairn hides' /tmp/warnings
grep '/etc/systemd/system/cairn.service hides' /tmp/warnings
cmp /tmp/node.yaml /etc/cairn/node.yaml
stop

systemctl disable cairn
rm /usr/local/bin/cairn /etc/systemd/system/cairn.service
systemctl enable cairn
hash -r
[ /sbin/mount.fuse.cairn -ef /usr/bin/cairn ]
start /etc/systemd/system/multi-user.target.wants/cairn.service
stored
stop
