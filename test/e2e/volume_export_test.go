package e2e

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/chaos/workload"
)

// TestVolumeGoesThroughABucket exports two snapshots of an encrypted volume into a bucket of
// the cluster's own S3 service, and makes volumes of them again.
func TestVolumeGoesThroughABucket(t *testing.T) {
	t.Parallel()
	c := startCluster(t, testproc.Options{})
	cairn := newTool(t, c, cairnBinary)
	cairn.env = append(cairn.env, "AWS_ENDPOINT_URL="+c.Node("b1").S3, "AWS_CA_BUNDLE="+c.CertFile(), "CAIRN_ADMIN="+c.Node("c1").Dir)
	key := filepath.Join(t.TempDir(), "key")
	require.NoError(t, os.WriteFile(key, []byte(strings.Repeat("5a", 32)), 0o600))
	aws := newAWS(t, c, "a1")
	aws.run(t, "s3", "mb", "s3://backups")

	cairn.run(t, "volume", "create", "db", "--size", "3GiB", "--encrypted")
	d := workload.NewDisk(t.Context(), "db", 0, nbdAddresses(c))
	defer d.Close()
	places := []int64{0, 5<<20 - 4096, 1<<30 - 4096, 2 << 30} // some over the border of two chunks
	write := func(i int, contents byte) {
		require.NoError(t, d.Write(random(contents, 8192), places[i], false))
	}
	export := func() (snapshot string, sent int64) {
		snapshot = strings.TrimSpace(cairn.run(t, "volume", "snapshot", "db"))
		_, errw, err := cairn.try(t, "volume", "export", "db@"+snapshot, "s3://backups/x")
		require.Error(t, err)
		require.Contains(t, errw, "db is encrypted")
		var done struct {
			Sent int64 `json:"sent_bytes"`
		}
		require.NoError(t, json.Unmarshal([]byte(cairn.run(t, "volume", "export", "db@"+snapshot, "s3://backups/x", "--key-file", key, "--json")), &done))
		return snapshot, done.Sent
	}
	for i := range places {
		write(i, byte(i))
	}
	first, all := export()
	require.Greater(t, all, int64(4*8192))
	write(2, 9)
	second, changed := export()
	require.Less(t, changed, all*3/4)

	cairn.run(t, "volume", "exports", "verify", "s3://backups/x", "--key-file", key)

	// Without one of its objects an import ends, and goes on when it is back.
	object := "s3://backups/" + strings.TrimSpace(aws.run(t, "s3api", "list-objects-v2", "--bucket", "backups", "--query", "sort_by(Contents, &Size)[-1].Key", "--output", "text"))
	saved := filepath.Join(t.TempDir(), "saved")
	aws.s3(t, "mv", object, saved)
	_, errw, err := cairn.try(t, "volume", "import", "s3://backups/x/"+first, "old", "--key-file", key)
	require.Error(t, err)
	require.Contains(t, errw, object+": corrupt: it is missing")
	aws.s3(t, "mv", saved, object)

	for name, snapshot := range map[string]string{"old": "/" + first, "new": ""} {
		cairn.run(t, "volume", "import", "s3://backups/x"+snapshot, name, "--key-file", key)
		copied := workload.NewDisk(t.Context(), name, 2, nbdAddresses(c))
		for i, place := range places {
			want := random(byte(i), 8192)
			if i == 2 && name == "new" {
				want = random(9, 8192)
			}
			got := make([]byte, 16384)
			require.NoError(t, copied.Read(got, place))
			require.Equal(t, append(want, make([]byte, 8192)...), got, "%s at %d", name, place)
		}
		copied.Close()
	}
	require.NotContains(t, cairn.run(t, "volume", "snapshots"), "import of")
	cairn.run(t, "volume", "exports", "delete", "s3://backups/x/"+first, "--key-file", key)
	list := cairn.run(t, "volume", "exports", "list", "s3://backups/x", "--key-file", key)
	require.NotContains(t, list, first)
	require.Contains(t, list, second)
}
