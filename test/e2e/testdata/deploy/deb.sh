# The life of the deb on a Debian root where systemd does not run.
. /common.sh

# On a host that never was a node, a purge leaves nothing.
dpkg -i /dist/*.deb
dpkg --purge cairn
[ -z "$(find /etc /usr /srv /var/lib -name '*cairn*')" ]

apt-get install -y /dist/*.deb
[ -z "$(dpkg --verify cairn)" ]
[[ $(cairn --version) = "cairn $(dpkg-query -Wf '${Version}' cairn)"* ]]
[ "$(stat -c '%U %a' /var/lib/cairn)" = 'cairn 700' ]
[ /sbin/mount.fuse.cairn -ef /usr/bin/cairn ]
[ -z "$(systemd-analyze verify --man=no /usr/lib/systemd/system/cairn.service 2>&1)" ]
[ "$(systemctl is-enabled cairn)" = disabled ]
bash -c '. /usr/share/bash-completion/completions/cairn && complete -p cairn'
bootstrap
start /usr/lib/systemd/system/cairn.service
store
stored

echo 'down_out: 20m' >>/etc/cairn/node.yaml
dpkg -i /dist/*.deb
grep -x 'down_out: 20m' /etc/cairn/node.yaml
stored
stop

dpkg --purge cairn
[ ! -e /usr/bin/cairn ]
dpkg -i /dist/*.deb
grep -x 'down_out: 20m' /etc/cairn/node.yaml
start /usr/lib/systemd/system/cairn.service
stored
stop
