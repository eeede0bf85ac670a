#!/usr/bin/env bash
# Installs, with apt, the clients and servers that the tests run. Without root it installs nothing.
# The checkers of the console go into $TEST_CAIRN_WEB, with npm.
# For `make test-all`, those that Debian lacks go into $TEST_CAIRN_TOOLS, with micromamba, npm and go.
set -euo pipefail

install() {
	[ "$(id -u)" = 0 ] || { echo "not root: the client tests use what is on PATH"; return; }
	local want=()
	command -v gcc >/dev/null || want+=(gcc libc6-dev) # for the race detector
	command -v curl >/dev/null || want+=(curl)
	command -v aws >/dev/null || want+=(awscli)
	command -v openssl >/dev/null || want+=(openssl)
	command -v s3cmd >/dev/null || want+=(s3cmd)
	command -v rclone >/dev/null || want+=(rclone)
	command -v restic >/dev/null || want+=(restic)
	command -v nbdinfo >/dev/null || want+=(libnbd-bin)
	command -v nbdsh >/dev/null || want+=(python3-libnbd)
	command -v qemu-img >/dev/null || want+=(qemu-utils)
	command -v qemu-system-x86_64 >/dev/null || want+=(qemu-system-x86)
	command -v nbd-client >/dev/null || want+=(nbd-client)
	command -v fio >/dev/null || want+=(fio)
	command -v nbdkit >/dev/null || want+=(nbdkit)
	command -v fusermount3 >/dev/null || want+=(fuse3)
	command -v mkfs.ext4 >/dev/null || want+=(e2fsprogs)
	command -v ip >/dev/null || want+=(iproute2)
	command -v mkfs.xfs >/dev/null || want+=(xfsprogs)
	command -v mkfs.btrfs >/dev/null || want+=(btrfs-progs)
	/usr/bin/python3 -c 'import boto3' 2>/dev/null || want+=(python3-boto3)
	command -v chromium >/dev/null || want+=(chromium fonts-dejavu-core)
	command -v sqlite3 >/dev/null || want+=(sqlite3)
	compgen -G '/usr/lib/postgresql/*/bin/pgbench' >/dev/null || want+=(postgresql)
	if [ -n "${TEST_CAIRN_ALL:-}" ]; then # for the guest of TestVolumeGuest
		compgen -G '/boot/vmlinuz-*-cloud-amd64' >/dev/null || want+=(linux-image-cloud-amd64)
		compgen -G '/boot/initrd.img-*-cloud-amd64' >/dev/null || want+=(initramfs-tools) # for TestPackageUnderSystemd
		dpkg -s busybox-static >/dev/null 2>&1 || want+=(busybox-static)
		command -v mmdebstrap >/dev/null || want+=(mmdebstrap) # these three for the tests of the packages
		command -v rpm >/dev/null || want+=(rpm)
		command -v groff >/dev/null || want+=(groff-base)
	fi
	local servers=() name
	for name in redis-server nats-server mosquitto nginx prometheus ${TEST_CAIRN_ALL:+docker-registry pgbackrest haproxy rsync}; do
		PATH=$PATH:/usr/sbin command -v "$name" >/dev/null || servers+=("$name")
	done
	[ -z "${TEST_CAIRN_ALL:-}" ] || [ -x /sbin/mount.nfs ] || servers+=(nfs-common rpcbind) # for the guest of TestNFSGuest
	[ $((${#want[@]} + ${#servers[@]})) = 0 ] && return
	export DEBIAN_FRONTEND=noninteractive
	apt-get update -qq
	[ ${#want[@]} = 0 ] || apt-get install -y -qq --no-install-recommends "${want[@]}" >/dev/null
	[ ${#servers[@]} = 0 ] || install_idle "${servers[@]}"
}

# install_idle installs servers that the tests start themselves, so that none runs now or
# after the next boot. See invoke-rc.d(8); a policy that the machine has is left to decide.
install_idle() (
	policy=/usr/sbin/policy-rc.d
	if [ ! -e $policy ]; then
		trap 'rm $policy' EXIT
		printf '#!/bin/sh\nexit 101\n' >$policy
		chmod +x $policy
	fi
	apt-get install -y -qq --no-install-recommends "$@" >/dev/null
	! command -v systemctl >/dev/null || systemctl -q disable "$@" || true
)

# install_web installs the console's accessibility checker and type checker.
install_web() {
	local dir=${TEST_CAIRN_WEB:-} packages=(axe-core@4.14.2 typescript@7.1.2)
	[ -n "$dir" ] || return 0
	if ! node -e 'process.exit(parseInt(process.versions.node) < 26 ? 1 : 0)' 2>/dev/null; then
		echo "the console's checkers need Node.js 26 or later, with npm; install it from https://nodejs.org"
		return 1
	fi
	npm ls --silent --prefix "$dir" "${packages[@]}" >/dev/null 2>&1 ||
		npm install --silent --ignore-scripts --no-audit --no-fund --prefix "$dir" "${packages[@]}"
}

install_tools() {
	local dir=$TEST_CAIRN_TOOLS
	[ ! -d "$dir/node_modules/@aws-sdk/client-s3" ] || return 0
	command -v micromamba >/dev/null || { echo "make test-all needs micromamba, for MinIO, SeaweedFS, pyarrow and Node.js"; return 1; }
	micromamba create -y -q -p "$dir" -c conda-forge minio-server minio-client seaweedfs pyarrow 'nodejs>=26'
	PATH=$dir/bin:$PATH npm install --silent --ignore-scripts --no-audit --no-fund --prefix "$dir" \
		@aws-sdk/{client-s3,lib-storage,s3-request-presigner,s3-presigned-post}
}

# install_root NAME VARIANT PACKAGES makes a Debian root directory.
install_root() {
	local dir=$TEST_CAIRN_TOOLS/roots/$1
	[ ! -d "$dir" ] || return 0
	rm -rf --one-file-system "$dir.new"
	mkdir -p "$dir.new"
	mmdebstrap --quiet --variant="$2" --include="$3" bookworm "$dir.new"
	mv "$dir.new" "$dir"
}

# The tests of the packages install them in one root, and run a Docker engine in another.
install_roots() {
	[ "$(id -u)" = 0 ] || return 0
	install_root debian apt systemd-sysv,udev,kmod,e2fsprogs,curl,sudo
	install_root docker extract docker.io,iptables,busybox-static
	[ -x "$TEST_CAIRN_TOOLS/compose/bin/docker-compose" ] || micromamba create -y -q -p "$TEST_CAIRN_TOOLS/compose" -c conda-forge docker-compose
}

# install_kubernetes installs what test/kubernetes runs: the control plane, the CSI sidecars and
# the root of a node.
install_kubernetes() {
	local dir=$TEST_CAIRN_TOOLS module crds
	[ -x "$dir/kubernetes/bin/helm" ] || micromamba create -y -q -p "$dir/kubernetes" -c conda-forge \
		kubernetes-{server,client,node}=1.34 kubernetes-helm=4 etcd
	module=$(dirname "$0")/tools/sidecars
	if ! cmp -s "$module/go.mod" "$dir/sidecars/go.mod"; then
		# Without optimization, because compiling them takes longer than the tests do.
		GOFLAGS= CGO_ENABLED=0 nice go build -C "$module" -buildvcs=false -trimpath -gcflags='all=-N -l -dwarf=false' \
			-ldflags='-s -w' -o "$dir/sidecars/" tool
		crds=$(go list -C "$module" -m -f '{{.Dir}}' github.com/kubernetes-csi/external-snapshotter/client/v8)/config/crd
		cp -rT --no-preserve=mode "$crds" "$dir/sidecars/crd"
		cp "$module/go.mod" "$dir/sidecars/"
	fi
	[ "$(id -u)" = 0 ] || return 0
	local packages=linux-image-cloud-amd64,tini,bash,dash,coreutils,grep,busybox-static,kmod,iproute2,sqlite3
	install_root kubelet extract $packages,containerd,runc,mount,util-linux,e2fsprogs,xfsprogs
}

install_web
install
if [ -n "${TEST_CAIRN_ALL:-}" ]; then
	install_tools
	install_roots
	install_kubernetes
fi
