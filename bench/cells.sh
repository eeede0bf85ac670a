# Clusters to measure, for run.sh and profile.sh: fresh ones in a directory $work on
# this disk, which ends with the script.

cairn=$PWD/bin/cairn
work=$(mktemp -d "${BENCH_DIR:-$PWD}/bench-XXXXXX")
pids=()
cleanup() {
	for p in "${pids[@]}"; do kill "$p" 2>/dev/null || true; done
	wait
	rm -rf "$work"
}
trap cleanup EXIT

# one_process COMMAND…: run a command against six nodes in one process.
one_process() {
	"$cairn" dev --dir "$work/dev" --encryption-default "${CAIRN_ENCRYPTION_DEFAULT:-sse-s3}" --s3 127.0.0.1:0 --admin 127.0.0.1:0 --nbd 127.0.0.1:0 --files 127.0.0.1:0 -- "$@"
}

# stop_nodes: end the nodes that run, and forget their data.
stop_nodes() {
	kill "${pids[@]}"
	wait "${pids[@]}" || true
	pids=()
	rm -rf "$work"/[abc][12]*
}

# node NAME NUMBER COMMAND…: run a node in the background.
node() {
	local name=$1 i=$2
	shift 2
	"$cairn" "$@" --name "$name" --zone "${name:0:1}" --dir "$work/$name" --expect 6 \
		--listen "127.0.0.1:$((17400 + i))" --s3 "127.0.0.1:$((17500 + i))" \
		--admin "127.0.0.1:$((17600 + i))" --nbd "127.0.0.1:$((17700 + i))" --files "127.0.0.1:$((17800 + i))" \
		--log-level warn >"$work/$name.out" 2>"$work/$name.log" &
	pids+=($!)
}

# six_processes: start six nodes, each in its own process; $work/a1 is the first.
six_processes() {
	node a1 1 server --found
	until invitation=$("$cairn" --admin "$work/a1" node token 2>/dev/null); do sleep 0.2; done
	local i=1
	for name in a2 b1 b2 c1 c2; do
		i=$((i + 1))
		node "$name" "$i" join "$invitation"
	done
	until [ "$("$cairn" --admin "$work/a1" status --json | grep -c '"verdict": "healthy"')" = 1 ]; do sleep 0.5; done
	until grep -q ready "$work/a1.out"; do sleep 0.2; done
}
