package admin_test

import (
	"bytes"
	"log/slog"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/local"
	"github.com/cairn-storage/cairn/server"
)

// startNode runs a one-node cluster with all services and returns how to reach it.
func startNode(t *testing.T, changes ...func(*server.Config)) *client.ServerInfo {
	_, info := startCluster(t, local.Layout{Zones: 1, Nodes: 1}, changes...)
	return info
}

func startCluster(t *testing.T, layout local.Layout, changes ...func(*server.Config)) (*local.Cell, *client.ServerInfo) {
	const anyPort = "127.0.0.1:0"
	dir, log := t.TempDir(), slog.New(slog.DiscardHandler)
	cluster, err := local.Open(t.Context(), local.Config{
		Dir: dir, Layout: layout, Machines: server.StateMachines(), Logger: log,
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	require.NoError(t, cluster.WaitReady(t.Context()))
	cfg := server.Config{
		Settings: config.Config{Dir: dir, Region: "us-east-1", Admin: anyPort, S3: anyPort, NBD: anyPort, Files: anyPort},
		Engine:   cluster, Names: cluster.Store(), Nodes: cluster.Live,
		Founder: true, Logger: log, RequestLogger: log,
	}
	for _, change := range changes {
		change(&cfg)
	}
	s, err := server.Start(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	info, err := client.ReadServerInfo(dir)
	require.NoError(t, err)
	return cluster, info
}

// must unwraps the result of a call: must(c.Status(ctx))(t).
func must[T any](v T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		require.NoError(t, err)
		return v
	}
}

func requireKind(t *testing.T, kind client.Kind, err error) {
	t.Helper()
	require.True(t, client.IsKind(err, kind), "want %s, got %v", kind, err)
}

func TestClientAgainstServer(t *testing.T) {
	info := startNode(t)
	c := must(client.New(client.Config{Address: info.URL, Token: info.Token}))(t)

	t.Run("token", func(t *testing.T) {
		anonymous := must(client.New(client.Config{Address: info.URL}))(t)
		require.NoError(t, anonymous.Ready(t.Context()))
		_, err := anonymous.Status(t.Context())
		var e *client.Error
		require.ErrorAs(t, err, &e)
		require.Equal(t, client.KindDenied, e.Kind)
		require.Equal(t, http.StatusForbidden, e.StatusCode)
		require.Contains(t, e.Hint, "admin-token")
	})
	for name, test := range map[string]func(*testing.T, *client.Client){
		"cluster": testCluster, "backup": testBackup, "accounts": testAccounts, "KMS": testKMS,
		"volumes": testVolumes, "upload": testSnapshotUpload, "filesystems": testFilesystems,
	} {
		t.Run(name, func(t *testing.T) { test(t, c) })
	}
}

func testCluster(t *testing.T, c *client.Client) {
	ctx := t.Context()
	status := must(c.Status(ctx))(t)
	require.Equal(t, status.From, must(c.ListZones(ctx))(t)[0].Nodes[0].Name)
	require.NotEmpty(t, must(c.Doctor(ctx))(t))
	require.NotEmpty(t, must(c.ListDiskScrubs(ctx))(t))
	require.Len(t, must(c.ListMetadataScrubs(ctx))(t), len(status.Metadata.Groups))
	require.Zero(t, must(c.Plan(ctx, client.TopologyChange{}))(t).Slots)
	require.Len(t, must(c.ResourceUsage(ctx))(t).Processes, 1)
	require.NotEmpty(t, must(c.CreateJoinToken(ctx, time.Hour))(t).Token)
	require.Contains(t, string(must(c.Metrics(ctx))(t)), "cairn_")
	require.NotEmpty(t, must(c.Profile(ctx, "goroutine", 0))(t))

	rates := must(c.Durability(ctx, client.DurabilityOptions{BitRot: new(0.0), DiskRepair: new(time.Hour)}))(t).Rates
	require.Zero(t, rates.BitRot, "an explicit zero overrides the default")
	require.NotZero(t, rates.AFR)
	require.Equal(t, time.Hour, rates.DiskRepair.Duration())
}

func testBackup(t *testing.T, c *client.Client) {
	objects := 0
	manifest := must(c.Backup(t.Context(), func(o client.BackupObject) error {
		objects++
		require.NotEmpty(t, o.Data)
		return nil
	}))(t)
	require.NotEmpty(t, manifest.Groups)
	require.Positive(t, objects)

	check := must(c.CheckRestore(t.Context(), nil))(t)
	require.Positive(t, check.GroupsDone)
	require.Empty(t, check.Dangling)
}

func testAccounts(t *testing.T, c *client.Client) {
	ctx := t.Context()
	account := must(c.CreateAccount(ctx, "acme"))(t)
	require.Contains(t, must(c.ListAccounts(ctx))(t), *account)
	_, err := c.CreateAccount(ctx, "acme")
	requireKind(t, client.KindExists, err)

	must(c.UpdateQuota(ctx, "acme", client.QuotaUpdate{Bytes: new(int64(5)), Volumes: new(int64(7))}))(t)
	must(c.UpdateQuota(ctx, "acme", client.QuotaUpdate{Bytes: new(int64(0))}))(t)
	require.Equal(t, &client.Quota{Volumes: 7}, must(c.GetQuota(ctx, "acme"))(t))
	require.Zero(t, *must(c.AccountUsage(ctx, "acme"))(t))

	key := must(c.CreateAccessKey(ctx, "acme"))(t)
	require.NotEmpty(t, key.Secret)
	key.Secret = ""
	require.Equal(t, []client.AccessKey{*key}, must(c.ListAccessKeys(ctx, "acme"))(t))
	require.NoError(t, c.DeleteAccessKey(ctx, key.ID))

	query := client.AccessQuery{Principal: "acme", Action: "s3:ListAllMyBuckets", Resource: "*"}
	require.True(t, must(c.ExplainAccess(ctx, query))(t).Allowed)
	require.NoError(t, c.DeleteAccount(ctx, "acme"))

	page := must(c.SearchAudit(ctx, client.AuditQuery{Name: "POST /v1/iam/accounts", ErrorsOnly: true, Since: account.Created.Add(-time.Hour)}))(t)
	require.Len(t, page.Records, 1, "the second CreateAccount failed")
}

func testKMS(t *testing.T, c *client.Client) {
	ctx := t.Context()
	key := must(c.CreateKMSKey(ctx, "", client.CreateKMSKeyRequest{Alias: "alias/team/a"}))(t)
	require.Equal(t, 2, must(c.RotateKMSKey(ctx, "", "alias/team/a"))(t).Versions, "a name may contain slashes")
	require.Equal(t, "disabled", must(c.DisableKMSKey(ctx, "", key.ID))(t).State)
	require.NotNil(t, must(c.DeleteKMSKey(ctx, "", key.ID, 7))(t).Deletion)
	require.Equal(t, "enabled", must(c.EnableKMSKey(ctx, "", key.ID))(t).State)
	require.Equal(t, key.ID, must(c.ResetKMSKeyPolicy(ctx, "", key.ID))(t).ID)
}

func testVolumes(t *testing.T, c *client.Client) {
	ctx := t.Context()
	v := must(c.CreateVolume(ctx, client.CreateVolumeRequest{Name: "db", SizeGiB: 1}))(t)
	require.EqualValues(t, 2, must(c.UpdateVolume(ctx, "db", client.VolumeUpdate{SizeGiB: 2}))(t).SizeGiB)

	reservations := must(c.UpdateReservations(ctx, "db", client.ReservationRequest{Action: "register", Host: "h1", Key: "17"}))(t)
	require.Equal(t, []client.Registrant{{Host: "h1", Key: "0x11"}}, reservations.Hosts)

	snapshot := must(c.CreateSnapshot(ctx, "db", client.CreateSnapshotRequest{Description: "first"}))(t)
	require.Equal(t, v.ID, snapshot.Volume)
	require.Len(t, must(c.ListSnapshots(ctx, "db"))(t), 1)
	require.Equal(t, v.ID, must(c.RevertVolume(ctx, "db", client.RevertVolumeRequest{Snapshot: snapshot.ID}))(t).Volume)

	require.NoError(t, c.DeleteVolume(ctx, "db", client.DeleteVolumeOptions{KeepDays: 1}))
	require.Equal(t, "recoverable", must(c.GetVolume(ctx, v.ID))(t).State)
	require.NoError(t, c.RestoreVolume(ctx, "db"))
	require.NoError(t, c.DeleteVolume(ctx, "db", client.DeleteVolumeOptions{}))
	_, err := c.GetVolume(ctx, "db")
	requireKind(t, client.KindNotFound, err)
}

func testSnapshotUpload(t *testing.T, c *client.Client) {
	ctx := t.Context()
	id := must(c.StartSnapshotUpload(ctx, client.SnapshotUploadRequest{Token: "upload", SizeGiB: 1}))(t).ID
	chunk := make([]byte, client.ChunkSize)
	copy(chunk[client.BlockSize:], "second block")
	want := []uint32{3*client.BlocksPerChunk + 1}
	require.NoError(t, c.WriteSnapshotChunk(ctx, id, 3, chunk))
	require.Equal(t, want, must(c.ListSnapshotBlocks(ctx, id, client.ListBlocksOptions{Uploaded: true}))(t).Blocks)
	require.NoError(t, c.CompleteSnapshotUpload(ctx, id, 1))
	require.Equal(t, want, must(c.ListSnapshotBlocks(ctx, id, client.ListBlocksOptions{}))(t).Blocks)

	got := make([]byte, client.ChunkSize)
	require.NoError(t, c.ReadSnapshotChunk(ctx, id, 3, got))
	require.True(t, bytes.Equal(chunk, got))
}

func testFilesystems(t *testing.T, c *client.Client) {
	ctx := t.Context()
	require.NotEmpty(t, must(c.CreateFilesystem(ctx, client.CreateFilesystemRequest{Name: "home"}))(t).Fingerprint)
	require.NoError(t, c.UpdateFilesystem(ctx, "home", client.FilesystemUpdate{Lifecycle: "ia=30,back"}))
	require.EqualValues(t, 30, must(c.GetFilesystem(ctx, "home"))(t).Lifecycle.IADays)
	require.NoError(t, c.UpdateFileLimits(ctx, "home", client.FileLimitsUpdate{Path: "/", MaxInodes: new(uint64(9))}))
	require.Equal(t, client.FileLimits{MaxInodes: 9}, must(c.PathUsage(ctx, "home", "/"))(t).FileLimits)

	const name = "50% done?#"
	must(c.CreateFilesystemSnapshot(ctx, "home", client.CreateFilesystemSnapshotRequest{Name: name}))(t)
	require.NoError(t, c.DeleteFilesystemSnapshot(ctx, "home", name))
	require.Empty(t, must(c.ListFilesystemSnapshots(ctx, "home"))(t))
	require.Error(t, c.DeleteFilesystemSnapshot(ctx, "home", ".."))
	require.Equal(t, "available", must(c.GetFilesystem(ctx, "home"))(t).State, `".." must not address the filesystem`)

	must(c.CreateFilesystemBucket(ctx, "home", client.CreateFilesystemBucketRequest{Bucket: "home-bucket", Path: "/"}))(t)
	requireKind(t, client.KindConflict, c.DeleteFilesystem(ctx, "home", client.DeleteFilesystemOptions{}))
	require.NoError(t, c.DeleteFilesystem(ctx, "home", client.DeleteFilesystemOptions{Force: true}))
}
