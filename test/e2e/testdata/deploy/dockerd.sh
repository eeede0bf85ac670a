# Runs a Docker engine in ./root, with its data and its socket in ./engine. The caller provides the
# network and PID namespaces, and empty cgroups in $CGROUPS. The engine sees no other cgroups, and
# cannot change kernel settings other than those of its network.
set -eu
if [ $# = 0 ]; then
	for group in $CGROUPS; do echo $$ >"$group/cgroup.procs"; done
	exec unshare --mount --cgroup bash "$0" inside
fi

mkdir -p engine root/{engine,proc,sys,run,old}
mount --bind engine root/engine
mount --rbind /dev root/dev
mount -t tmpfs tmpfs root/run
mount -t proc proc root/proc
mount --bind root/proc/sys root/proc/sys
mount --bind root/proc/sys/net root/proc/sys/net
mount -o remount,bind,ro root/proc/sys
mount -t sysfs -o ro sysfs root/sys
if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
	mount -t cgroup2 cgroup2 root/sys/fs/cgroup
	mkdir root/sys/fs/cgroup/engine
	echo $$ >root/sys/fs/cgroup/engine/cgroup.procs
else
	mount -t tmpfs tmpfs root/sys/fs/cgroup
	for controller in devices freezer pids; do
		mkdir root/sys/fs/cgroup/$controller
		mount -t cgroup -o $controller cgroup root/sys/fs/cgroup/$controller
	done
fi

ln -s xtables-nft-multi root/usr/sbin/iptables
ln -s /run root/var/run
echo root:x:0:0::/:/bin/sh >root/etc/passwd
echo root:x:0: >root/etc/group
touch root/etc/{hosts,resolv.conf}
cd root
pivot_root . old
exec /bin/busybox sh -c 'umount -l /old && exec /usr/sbin/dockerd --host unix:///engine/docker.sock --data-root /engine/data --group root --log-level warn'
