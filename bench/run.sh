#!/usr/bin/env bash
# The fixed set of `make bench`: S3, volumes and files on six nodes in one process, then
# S3 and volumes on six processes, each a fresh cluster on this disk; then other servers
# of block devices, by the same client. Writes bench/out/results.md, from which the tables
# of docs/performance.md are updated.
set -euo pipefail
cd "$(dirname "$0")/.."
source bench/cells.sh

# limits: what this machine gives at the same time.
limits() {
	"$cairn" bench limits --dir "$work" | sed 's/^/    /'
	echo "    $(dd if=/dev/zero of="$work/limit" bs=1M count=512 conv=fdatasync 2>&1 | tail -1)  (512 MiB, one sync)"
	rm -f "$work/limit"
}

# other NAME COMMAND…: measure another server, which listens on port 17800.
other() {
	local name=$1
	shift
	command -v "$1" >/dev/null || { printf '%s is not installed.\n\n' "$1"; return; }
	"$@" >"$work/other.log" 2>&1 &
	local pid=$!
	pids+=("$pid")
	until (: </dev/tcp/127.0.0.1/17800) 2>/dev/null; do sleep 0.1; done
	printf '%s:\n' "$name"
	"$cairn" bench block --uri nbd://127.0.0.1:17800/ --pid "$pid" | tail -n +2
	kill "$pid"
	wait "$pid" || true
}

# lifecycle: a pass over a million keys. It is a test, so that it can fill the bucket below S3.
lifecycle() {
	TMPDIR=$work go test ./test/cluster -count 1 -timeout 1h -v -run '^TestLifecyclePass$' -lifecycle-keys "${LIFECYCLE_KEYS:-1000000}" |
		tee "$work/lifecycle.log" | sed -n 's/^.*lifecycle: //p' || { cat "$work/lifecycle.log" >&2; return 1; }
}

others() {
	truncate -s 1G "$work/disk"
	other "nbdkit memory" nbdkit --foreground --ipaddr 127.0.0.1 --port 17800 memory 1G
	other "nbdkit file" nbdkit --foreground --ipaddr 127.0.0.1 --port 17800 file "$work/disk"
	other "qemu-nbd" qemu-nbd --bind 127.0.0.1 --port 17800 --persistent --shared 0 --format raw --cache writeback "$work/disk"
}

results=bench/out/results.md
mkdir -p bench/out
{
	echo "# Measured"
	echo
	echo "Written by \`make bench\` on $(date -u +%F), commit $(git rev-parse --short HEAD)."
	echo "CPU is that of the servers alone. Times and rates are this machine's, which may be busy;"
	echo "CPU and counts are what to compare."
	echo
	echo "    $(uname -sr), $(nproc) CPUs ($(sed -n 's/^model name.*: //p' /proc/cpuinfo | head -1)), $(free -h | awk '/^Mem/ {print $2}') memory, load $(cut -d' ' -f1-3 /proc/loadavg)"
	limits
	printf '\n## Six nodes in one process\n\n```\n'
	one_process "$cairn" bench objects
	echo
	one_process "$cairn" bench slow
	echo
	one_process "$cairn" bench block
	printf '```\n\n## Files, six nodes in one process\n\nLOOPBACK is what FUSE costs: that of go-fuse, which syncs and copies nothing.\n\n```\n'
	one_process "$cairn" bench files --dir "$work"
	printf '```\n\n## A lifecycle pass, six nodes in one process\n\n```\n'
	lifecycle
	printf '```\n\n## Six processes\n\n```\n'
	six_processes
	"$cairn" --admin "$work/a1" bench objects
	echo
	"$cairn" --admin "$work/a1" bench block
	stop_nodes
	printf '```\n\n## What SSE-S3 costs\n\n```\nsix nodes in one process\n'
	CAIRN_ENCRYPTION_DEFAULT=none one_process "$cairn" bench encryption
	printf '\nsix processes\n'
	CAIRN_ENCRYPTION_DEFAULT=none six_processes
	"$cairn" --admin "$work/a1" bench encryption
	printf '```\n\n## Other servers of block devices\n\nOne process each, one copy of the data, nothing replicated.\n\n```\n'
	others
	printf '```\n'
} >"$work/results"
mv "$work/results" "$results"
cat "$results"
