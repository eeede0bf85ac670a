#!/usr/bin/env bash
# Builds the disk of a Kubernetes node: build.sh ROOT FILES DISK
# ROOT is the Debian root of test/install.sh, which stays unchanged. FILES is copied over it.
# Run it in mount and PID namespaces of its own, with an empty working directory.
set -euo pipefail
here=$(dirname "$0")

mkdir upper work root
mount -t overlay overlay -o "lowerdir=$1,upperdir=upper,workdir=work" root
cp -rL "$2"/. root/
install -D "$here/init.sh" root/init.sh
install -D "$here/containerd.toml" root/etc/containerd/config.toml
install -D "$here/kubelet.yaml" root/etc/kubernetes/kubelet.yaml
# All pods use the node's network, but a node is ready only if it has a configuration for others.
mkdir -p root/etc/cni/net.d
echo '{"cniVersion": "0.4.0", "name": "none", "type": "loopback"}' >root/etc/cni/net.d/none.conf
echo 'root:x:0:0::/root:/bin/bash' >root/etc/passwd
echo 'root:x:0:' >root/etc/group
echo '127.0.0.1 localhost guest' >root/etc/hosts
: >root/etc/resolv.conf
rm -r root/var/run
ln -s /run root/var/run
chroot root /sbin/depmod "$(ls root/lib/modules)"

# The image "workload" has BusyBox, SQLite and the scripts of the pods.
mkdir -p layer/{bin,tmp} image
chmod 1777 layer/tmp
cp root/bin/busybox root/usr/bin/sqlite3 layer/bin/
chroot layer /bin/busybox --install -s /bin
libraries=$(chroot root /lib64/ld-linux-x86-64.so.2 --list /usr/bin/sqlite3 | grep -o '/[^ ]*')
chroot root tar -ch $libraries 2>/dev/null | tar -x -C layer
install "$here"/../workload/* layer/bin/
tar -cf image/layer.tar -C layer .
cat >image/config.json <<EOF
{"architecture": "amd64", "os": "linux", "config": {"Env": ["PATH=/bin"], "Cmd": ["sleep", "86400"]},
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$(sha256sum <image/layer.tar | cut -c 1-64)"]}}
EOF
echo '[{"Config": "config.json", "RepoTags": ["workload:latest"], "Layers": ["layer.tar"]}]' >image/manifest.json
tar -cf root/images/workload.tar -C image manifest.json config.json layer.tar

# The emulated processor would take minutes to unpack the images. Their store cannot be on an overlay.
mkdir -p store root/var/lib/containerd
mount --bind store root/var/lib/containerd
mount -t tmpfs run root/run
mount -t proc proc root/proc
echo 'version = 2
disabled_plugins = ["io.containerd.grpc.v1.cri"]' >root/run/import.toml
chroot root containerd --config /run/import.toml &
for image in cairn workload; do
	chroot root ctr --connect-timeout 1m --namespace k8s.io images import /images/$image.tar
done
kill $!
wait
umount root/run root/proc
rm -r root/images

mkfs.ext4 -q -d root "$3" 8G
