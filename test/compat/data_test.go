package compat

import (
	"encoding/json"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/internal/version"
)

// The archive of a recording, and its contents.
const (
	dataFile        = "data.tar.zst"
	clusterDir      = "cluster"
	backupDir       = "backup"
	inventoryAtKill = "inventory.json"
	inventoryBackup = "inventory-at-backup.json"
)

// devNodes are the nodes of a recording.
var devNodes = []string{"a1", "a2", "b1", "b2", "c1", "c2"}

// dataFlags make encryption a choice of each request, and restores from the archive immediate.
var dataFlags = []string{"--encryption-default", "none", "--restore-time", "1ms"}

// inventory lists all that a cluster must contain. It is built from what the clients sent, and
// stored in the recording, so write can grow without affecting the recordings of older releases.
type inventory struct {
	// MaxEncrypted caps the size of each encrypted write. Ciphertext does not compress, and a
	// recording must stay small.
	MaxEncrypted int
	AllEncrypted bool // the cap applies to every write
	Round        int

	Objects     []object
	Uploads     []upload
	Users       []user
	Ciphertexts []ciphertext
	Volumes     map[string][]string // the qemu-io commands that built each NBD export
	Filesystems map[string]*filesystem

	// These need cluster version 3.
	Splits       []split
	Settings     map[string]string // documents of plainBucket that are too large for the registry
	Quota        string            // of the root account, as `cairn account quota` printed it
	MetricsToken string

	Networks []string // that may mount the filesystem plain over NFS; needs cluster version 4
	Exports  *exports
}

// content returns data that compresses well, even after erasure coding. Its period is a prime,
// so a block that is read from the wrong offset differs.
func content(seed, size int) []byte {
	const period = 509
	data := make([]byte, size)
	random := rand.NewPCG(uint64(seed), 0)
	for i := range min(period, size) {
		data[i] = byte(random.Uint64())
	}
	for n := period; n < size; n *= 2 {
		copy(data[n:], data[:n])
	}
	return data
}

// limit returns size, capped if the data will be encrypted.
func (inv *inventory) limit(size int, encrypted bool) int {
	if encrypted || inv.AllEncrypted {
		return min(size, inv.MaxEncrypted)
	}
	return size
}

// create sets up the buckets, volumes and filesystems of an empty cluster.
func create(t *testing.T, c *cluster, maxEncrypted int) *inventory {
	inv := &inventory{MaxEncrypted: maxEncrypted, Volumes: map[string][]string{}, Filesystems: map[string]*filesystem{}}
	c.run(t, "key", "create", keyAlias)
	createBuckets(t, c)
	for name, flags := range map[string][]string{plain: nil, encrypted: {"--encrypted", "--key", keyAlias}} {
		c.run(t, append([]string{"volume", "create", name, "--size", "1GiB"}, flags...)...)
		c.run(t, append([]string{"fs", "create", name}, flags...)...)
		inv.Filesystems[name] = &filesystem{Snapshots: map[string]int{}}
	}
	return inv
}

// The names of the two volumes and of the two filesystems.
const plain, encrypted = "plain", "encrypted"

// write adds to every service, and overwrites part of what earlier rounds wrote.
func (inv *inventory) write(t *testing.T, c *cluster) {
	inv.Round++
	inv.writeAccounts(t, c)
	inv.writeObjects(t, c)
	if canMount() {
		inv.writeFiles(t, c)
	}
	inv.writeVolumes(t, c)
	active := c.version(t)
	if active >= 3 {
		inv.writeVersion3(t, c)
	}
	if active >= version.V4 {
		inv.writeVersion4(t, c)
	}
}

// verify reads everything back.
func (inv *inventory) verify(t *testing.T, c *cluster, stage string) {
	ok := t.Run(stage, func(t *testing.T) {
		t.Run("objects", func(t *testing.T) { inv.verifyObjects(t, c) })
		t.Run("accounts", func(t *testing.T) { inv.verifyAccounts(t, c) })
		t.Run("volumes", func(t *testing.T) { inv.verifyVolumes(t, c) })
		t.Run("files", func(t *testing.T) { inv.verifyFiles(t, c) })
		t.Run("version 3", func(t *testing.T) { inv.verifyVersion3(t, c) })
		inv.verifyVersion4(t, c)
	})
	if !ok {
		t.FailNow()
	}
}

// requireIntact fails if a shard is damaged or missing, or if the replicas of the metadata
// differ, as they do when today's version applies an old log entry differently.
func requireIntact(t *testing.T, c *cluster) {
	t.Helper()
	c.run(t, "scrub", "start", "--follow")
	eventually(t, func() error {
		var status testproc.Status
		require.NoError(t, json.Unmarshal([]byte(c.run(t, "status", "--json")), &status))
		if dirt := status.Dirt(); dirt != "" {
			return errors.New(dirt)
		}
		return nil
	})
	var disks []struct{ Found int }
	report := c.run(t, "scrub", "--json")
	require.NoError(t, json.Unmarshal([]byte(report), &disks))
	require.NotEmpty(t, disks)
	for _, d := range disks {
		require.Zero(t, d.Found, "the scrub found damage: %s", report)
	}
}

// recordData has the release write two rounds. It is stopped in order after the first and killed
// after the second, so its directory has flushed metadata as well as logs and journals to replay.
func recordData(t *testing.T, r release, binary string) {
	dir := t.TempDir()
	c, dev := startDev(t, binary, filepath.Join(dir, clusterDir), dataFlags...)
	inv := create(t, c, 68<<10) // just over one encryption frame of an object
	inv.write(t, c)
	inv.writeExports(t, c)
	dev.stop(t)

	c, dev = startDev(t, binary, filepath.Join(dir, clusterDir), dataFlags...)
	require.NoError(t, os.Rename(c.run(t, "backup", dir), filepath.Join(dir, backupDir)))
	writeJSON(t, filepath.Join(dir, inventoryBackup), inv)
	inv.write(t, c)
	inv.writeToJournals(t, c)
	dev.kill()
	writeJSON(t, filepath.Join(dir, inventoryAtKill), inv)
	require.NoError(t, os.Remove(filepath.Join(dir, clusterDir, "cairn.log")))
	pack(t, dir, r.file(dataFile))
}

// versionAfterStart returns the cluster version of a release's cluster once today's binary runs it.
// Only the operator finalizes the upgrade from the previous release.
func (r release) versionAfterStart() version.Cluster {
	if r == previous {
		return version.Min
	}
	return version.Max
}

func TestDataOpens(t *testing.T) {
	t.Parallel()
	eachRelease(t, func(t *testing.T, r release) {
		dir := unpack(t, r.file(dataFile))
		inv := readJSON[inventory](t, filepath.Join(dir, inventoryAtKill))
		c, dev := startDev(t, today, filepath.Join(dir, clusterDir), dataFlags...)
		inv.verify(t, c, "as recorded")
		inv.verifyExports(t, c)
		require.Equal(t, r.versionAfterStart(), c.version(t))
		if r == previous {
			inv.write(t, c)
			c.finalize(t)
		}
		inv.write(t, c)
		inv.verify(t, c, "after new writes")
		requireIntact(t, c)
		dev.stop(t)
	})
}

func TestBackupRestores(t *testing.T) {
	t.Parallel()
	eachRelease(t, func(t *testing.T, r release) {
		dir := unpack(t, r.file(dataFile))
		offline := cli{binary: today, dir: dir}
		writeClusterKey(t, filepath.Join(dir, clusterDir), filepath.Join(dir, "key"))
		offline.run(t, "backup", "verify", backupDir, "--key-file", "key")
		for _, name := range devNodes {
			node := filepath.Join(dir, clusterDir, name)
			require.NoError(t, os.RemoveAll(filepath.Join(node, "meta")))
			offline.run(t, "restore", backupDir, "--key-file", "key", "--dir", node,
				"--name", name, "--zone", name[:1], "--advertise", "127.0.0.1:7400") // required, but never dialled
		}
		c, dev := startDev(t, today, filepath.Join(dir, clusterDir), dataFlags...)
		require.Equal(t, r.versionAfterStart(), c.version(t))
		c.run(t, "restore", "check")
		readJSON[inventory](t, filepath.Join(dir, inventoryBackup)).verify(t, c, "as backed up")
		c.run(t, "restore", "accept")
		dev.stop(t)
	})
}

// writeClusterKey saves the key that encrypts the backups of a dev cluster.
func writeClusterKey(t *testing.T, devDir, file string) {
	t.Helper()
	identity := readJSON[struct {
		Key string `json:"cluster_key"`
	}](t, filepath.Join(devDir, "a1", "node.json"))
	require.NoError(t, os.WriteFile(file, []byte(identity.Key), 0o600))
}
