#!/usr/bin/env bash
# The steps of `make test`: install what the tests need, check the form of the
# code, run every test, prove that broken builds are caught, fuzz a little.
set -euo pipefail
cd "$(dirname "$0")/.."
# The profile in cmd/cairn would have everything compiled twice, and so would cgo, which the
# product is built without. Compiling is a third of the time: it makes nothing for a debugger,
# and collects its garbage less often. The tests do that as the product does.
export GOFLAGS="${GOFLAGS:-} -pgo=off -gcflags=all=-dwarf=false" CGO_ENABLED=0 GOGC=400
# Inlining takes much of the time of these large clients, whose speed no test is about.
for large in redis aws twmb parquet-go; do GOFLAGS+=" '-gcflags=github.com/$large/...=-dwarf=false -l'"; done
gotest() { go test -vet=off -count=1 -timeout 60m -exec 'env -u GOGC' "$@"; }

step() { printf '\n== %s (after %d s)\n' "$*" "$SECONDS"; }

install() {
	[ "$(id -u)" = 0 ] || { echo "not root: the client tests use what is on PATH"; return; }
	local want=()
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
	command -v sqlite3 >/dev/null || want+=(sqlite3)
	compgen -G '/usr/lib/postgresql/*/bin/pgbench' >/dev/null || want+=(postgresql)
	local brokers=() name
	for name in redis-server nats-server mosquitto; do
		PATH=$PATH:/usr/sbin command -v "$name" >/dev/null || brokers+=("$name")
	done
	[ $((${#want[@]} + ${#brokers[@]})) = 0 ] && return
	export DEBIAN_FRONTEND=noninteractive
	apt-get update -qq
	[ ${#want[@]} = 0 ] || apt-get install -y -qq --no-install-recommends "${want[@]}" >/dev/null
	[ ${#brokers[@]} = 0 ] || install_idle "${brokers[@]}"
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

form() {
	local bad
	bad=$(git ls-files -z '*.go' | xargs -0 gofmt -l)
	[ -z "$bad" ] || { printf 'gofmt would change:\n%s\n' "$bad"; exit 1; }
	go vet ./...
	test/lint.sh
}

# fuzz tries every decoder with input made by chance from its examples. Without
# -fuzz the compiler adds no coverage counters, which would have everything built
# again. It counts executions: a time limit that ends while the fuzzer minimises an
# input is reported as a failure of the test (go.dev/issue/75804).
fuzz() {
	local tmp dir name
	tmp=$(mktemp -d)
	git grep -l '^func Fuzz' -- '*_test.go' | xargs -n 1 dirname | sort -u | while read -r dir; do
		go test -c -vet=off -ldflags='-s -w' -o "$tmp/test" "./$dir"
		for name in $("$tmp/test" -test.list '^Fuzz'); do
			echo "$dir $name"
			(cd "$dir" && "$tmp/test" -test.run '^$' -test.fuzz "^$name\$" -test.fuzztime 10000x -test.fuzzcachedir "$tmp") >"$tmp/log" 2>&1 ||
				{ cat "$tmp/log"; exit 1; }
		done
	done
	rm -r "$tmp"
}

step "install"; install
step "form"; form

# Clients and faults keep half of the machine waiting, so all else runs beside them.
# Nothing is taken from the cache: test/e2e builds the product, and go does not know.
# The time limits are for hangs, and leave room for a slow machine.
e2e=$(mktemp)
gotest ./test/e2e >"$e2e" 2>&1 &
e2e_pid=$! # a process substitution changes $!
trap wait EXIT
# test/cluster takes longest, so it comes first.
step "tests"; mapfile -t others < <(go list ./... | grep -v '/test/\(e2e\|cluster\)$'); gotest ./test/cluster "${others[@]}"
step "broken on purpose"; go run ./test/sabotage
step "fuzz"; fuzz
step "clients and faults"; wait $e2e_pid || { cat "$e2e"; exit 1; }
tail -n 1 "$e2e"

echo
if [ "$(id -u)" = 0 ] && [ -c /dev/fuse ]; then
	echo "all passed"
else
	echo "all that ran passed; tests of mounts were skipped, as they need root and /dev/fuse"
fi
