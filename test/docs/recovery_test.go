package docs

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// The page on disaster recovery assumes a store, a cluster with data, a disaster and a service manager.
// One node is lost, and three processes replace it.
const (
	recoverySetup = `
export PATH=$PWD/bin:$PATH
mkdir mnt
export AWS_ACCESS_KEY_ID=backup AWS_SECRET_ACCESS_KEY=secret-of-backup
await() { until grep -qs "$1" "$2"; do kill -0 $! || { cat "$2"; return 1; }; sleep 0.2; done 2>/dev/null; }
CAIRN_ROOT_ACCESS_KEY=backup CAIRN_ROOT_SECRET_KEY=secret-of-backup cairn dev --dir store --zones 1 --nodes 1 --bucket vault \
	--s3 127.0.0.1:8000 --admin 127.0.0.1:0 --nbd 127.0.0.1:0 --files 127.0.0.1:0 >store.log 2>&1 &
await AWS_ENDPOINT_URL= store.log
printf '%s\n' "$SETTING" "dir: $PWD/node" "listen: 127.0.0.1:7400" >node.yaml
export CAIRN_ADMIN=$PWD/node
systemctl() {
	rm -f node.log
	env -u CAIRN_ADMIN cairn server --config node.yaml "${@:3}" >node.log 2>&1 &
	node=$!
	[ ! -e restore.log ] || join_others
	await "is ready" node.log
}
systemctl start cairn --bootstrap --bucket photos
await '"cluster_key": "not shown' node.log
key=$(awk '/ = /{print $3}' node/credentials | paste -sd:)
s3() { curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 -u "$key" -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "http://127.0.0.1:${port:-9000}/$@"; }
s3 photos/2026/Makefile -T Makefile
head -c 300000 /dev/urandom >large
s3 photos/large -T large
cairn volume create db --size 1GiB
cairn fs create home
env -u AWS_ACCESS_KEY_ID -u AWS_SECRET_ACCESS_KEY cairn mount home mnt
mkdir mnt/ann
cp Makefile mnt/ann
cairn umount mnt
`
	recoveryDisaster = `
s3 photos-restored/2026/Makefile | cmp - Makefile
kill -9 $node
wait $node || rm -r node
echo "expect: 3" >>node.yaml
join_others() {
	await "serves cluster traffic" node.log
	for n in 2 3; do
		mkdir host$n
		printf '%s\n' "$SETTING" "name: host$n" "dir: $PWD/host$n/node" "listen: 127.0.0.1:740$n" "s3: 127.0.0.1:910$n" \
			{admin,nbd,files}": 127.0.0.1:0" >host$n/node.yaml
		(cd host$n; eval "$(grep '^ *cairn join' ../restore.log)")
		cairn server --config host$n/node.yaml >host$n/log 2>&1 &
	done
}
`
	recoveryCheck = `
await "is ready" host3/log
port=9103 s3 photos/large | cmp - large
cairn offsite run --admin host3/node
cairn offsite kit >private.json
[ "$(stat -c %a private.json)" = 600 ]
cairn offsite verify --all --kit kit.json
cairn offsite show "$point" --kit kit.json | grep photos
# A rehearsal fails if it loses anything.
vault() { key=backup:secret-of-backup port=8000 s3 "vault$@"; }
for blob in $(vault '?list-type=2' | grep -o 'cairn/[^<]*/blobs/[^<]*'); do vault "/$blob" -X DELETE; done
cairn offsite restore dev --kit kit.json --point "$point" --dir lossy --zones 1 --nodes 1 --s3 127.0.0.1:0 --admin 127.0.0.1:0 -- true 2>lossy.log && exit 1
grep "could not be restored" lossy.log
s3 photos/2026/Makefile | cmp - Makefile
env -u AWS_ACCESS_KEY_ID -u AWS_SECRET_ACCESS_KEY cairn mount home mnt
cmp mnt/ann/Makefile Makefile
cairn umount mnt
`
)

func TestDisasterRecoveryCommandsRun(t *testing.T) {
	if testing.Short() {
		t.Skip("builds the product and starts clusters")
	}
	needRoot(t)
	binary, err := testproc.Build(t.Context(), t.TempDir())
	require.NoError(t, err)
	script := ""
	for _, b := range readPages(t, repository)["docs/operate/disaster-recovery.md"].blocks {
		text := strings.NewReplacer("/etc/cairn/", "", "https://s3.example.com", "http://127.0.0.1:8000", "2 days ago", "now").Replace(strings.Join(b.lines, "\n")) + "\n"
		switch {
		case b.language == "yaml":
			script += "SETTING='" + text + "'" + recoverySetup
		case strings.Contains(text, "restore cluster"):
			script += recoveryDisaster + "unset CAIRN_ADMIN\n" + strings.Replace(text, "--once", "--once >restore.log", 1) + "export CAIRN_ADMIN=$PWD/node\n"
		case b.language == "sh":
			script += text
		}
	}
	require.Contains(t, script, recoveryDisaster)
	output, err := runPage(t, parsePage("```sh\n"+script+recoveryCheck+"```\n"), binary)
	require.NoError(t, err, output)
}
