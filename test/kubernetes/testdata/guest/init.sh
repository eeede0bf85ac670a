#!/bin/bash
# Starts a Kubernetes node. Its parent is tini, which reaps orphans. A failure ends the guest.
set -eux
export PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root

mount -t proc proc /proc
mount -t sysfs sys /sys
mount -t cgroup2 cgroup2 /sys/fs/cgroup
mount -t devtmpfs dev /dev
mkdir /dev/pts /dev/shm
ln -s /proc/self/fd /dev/fd
mount -t devpts devpts /dev/pts
mount -t tmpfs shm /dev/shm
mount -t tmpfs run /run
mount --make-rshared /

# As with systemd, opening /dev/fuse loads its module. The driver must load nbd.
mknod -m 666 /dev/fuse c 10 229
modprobe -a virtio_pci virtio_net overlay
busybox hostname guest
ip link set lo up
ip link set eth0 up
ip address add 192.168.76.15/24 dev eth0
ip route add default via 192.168.76.2

# The test sends its commands to this shell.
busybox nc -ll -p 7000 -e /bin/bash &

export GOGC=400
containerd &
ctr --connect-timeout 5m version
kubelet --config /etc/kubernetes/kubelet.yaml --kubeconfig /etc/kubernetes/kubeconfig \
	--housekeeping-interval 2m --node-ip 192.168.76.15 --node-labels topology.kubernetes.io/zone=a &
wait -n
