package offsite

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/backup"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/server/gateway"
)

func TestNoOlderVersionPassesForALostOne(t *testing.T) {
	t.Parallel()
	to := inDir(t)
	c := newCluster(t, oneNode, to).start()
	c.createBucket("data")
	enableVersioning(t, c.s3, "data")
	c.put("data", "a", content("old", 200*kib))
	c.put("data", "a", content("new", 300*kib))
	p := c.point()
	require.NoError(t, os.Remove(blobOfSize(t, to, 300*kib)))
	for range 2 {
		require.EqualValues(t, 1, must(c.restoreOne(p, "bucket", "data", "", "copy"))(t).Faults)
		_, _, err := c.get("copy", "a", nil)
		require.ErrorContains(t, err, "NoSuchKey")
		require.Len(t, c.objects("copy", ""), 2)
	}
	c.point() // sends the blob again
	require.Zero(t, must(c.restoreOne(p, "bucket", "data", "", "copy"))(t).Faults)
	require.Equal(t, c.objects("data", ""), c.objects("copy", ""))
}

func TestTheRestOfADamagedFileIsRestored(t *testing.T) {
	t.Parallel()
	to := inDir(t)
	c := newCluster(t, oneNode, to).start()
	must(c.admin.CreateFilesystem(t.Context(), client.CreateFilesystemRequest{Name: "home"}))(t)
	image := content(0, 2*mib)
	home := c.mount("home")
	require.NoError(t, home.write(machine.Root, "image", image))
	file := must(home.Open(t.Context(), &machine.Caller{}, must(backup.Stat(t.Context(), home.FS, "image"))(t).Ino, syscall.O_WRONLY))(t)
	must(file.Write(t.Context(), content(1, 320*kib), 128*kib))(t)
	require.NoError(t, file.Close())
	p := c.point()
	require.NoError(t, os.Remove(blobOfSize(t, to, 320*kib)))
	lost := must(c.restoreOne(p, "filesystem", "home", "", "copy"))(t).Damaged
	require.Len(t, lost, 1)
	clear(image[128*kib:][:320*kib])
	files := c.files("copy")
	require.Len(t, files, 1)
	for name, description := range files {
		require.Regexp(t, `^image\.damaged-`, name)
		require.Contains(t, lost[0], name)
		require.Contains(t, description, digest(image))
	}
}

func TestACopyBeyondTheQuotaSaysSo(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	c := newCluster(t, oneNode, inDir(t)).start()
	must(c.admin.CreateAccount(ctx, "tenant"))(t)
	key := must(c.admin.CreateAccessKey(ctx, "tenant"))(t)
	must(c.admin.UpdateQuota(ctx, "tenant", client.QuotaUpdate{Bytes: new(int64(500 * kib))}))(t)
	c.s3 = s3At(c.at.S3, gateway.Credentials{AccessKey: key.ID, Secret: key.Secret})
	c.createBucket("data")
	c.put("data", "a", content(0, 200*kib))
	p := c.point()
	require.Empty(t, must(c.restoreOne(p, "bucket", "data", "", "fits"))(t).Notes)
	notes := must(c.restoreOne(p, "bucket", "data", "", "exceeds"))(t).Notes
	require.Contains(t, strings.Join(notes, "\n"), "account tenant is now over its quota")
}

func TestACopyOfASnapshotHasItsTags(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	c := newCluster(t, oneNode, inDir(t)).start()
	must(c.admin.CreateVolume(ctx, client.CreateVolumeRequest{Name: "db", SizeGiB: 1, Tags: map[string]string{"team": "hr"}}))(t)
	snapshot := must(c.admin.CreateSnapshot(ctx, "db", client.CreateSnapshotRequest{Name: "mon", Tags: map[string]string{"team": "former", "level": "secret"}}))(t)
	p := c.point()
	require.Contains(t, must(c.restoreOne(p, "volume", "db", "mon", "by-name"))(t).Notes[0], `"former"`)
	must(c.restoreOne(p, "volume", snapshot.ID, "", "by-id"))(t)
	for _, name := range []string{"by-name", "by-id"} {
		require.Equal(t, map[string]string{"team": "hr", "level": "secret"}, must(c.admin.GetVolume(ctx, name))(t).Tags)
	}
}
