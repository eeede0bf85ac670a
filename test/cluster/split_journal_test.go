package cluster

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/node/backup"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/recovery"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/store"
)

func startDrillWithDisksApart(t *testing.T) *lossDrill {
	return startLossDrill(t, testcluster.Options{DownOut: time.Hour, Configure: func(cfg *config.Config) {
		cfg.FormatEmptyDisks, cfg.MetaGroups = false, 1
		cfg.Disks = []config.Disk{{Path: cfg.Dir + "-disk", Bytes: 1 << 30, Class: "ssd"}}
	}})
}

// rejoin joins the host of a removed node to c1 again, and reopens its disk.
func (l *lossDrill) rejoin(name string) {
	require.NoError(l.t, os.Rename(l.Config(name).Dir, filepath.Join(l.t.TempDir(), "kept")))
	l.Invite(name, "c1")
	l.Restart(name)
	<-l.Node(name).Ready()
	_, err := l.Node("c1").ReopenDisk(l.t.Context(), l.Node(name).ID(), l.DiskPath(name))
	require.NoError(l.t, err)
}

// Both halves are recovered, and issue the same volume id.
func TestJournalOfADiscardedHalfStaysClosed(t *testing.T) {
	inVirtualTime(t, testJournalOfADiscardedHalfStaysClosed)
}

func testJournalOfADiscardedHalfStaysClosed(t *testing.T) {
	l, ctx := startDrillWithDisksApart(t), t.Context()
	l.cutOff()
	l.Kill("b1")
	l.recoverAt("c1")
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		_, err := l.Node("a1").Recovery().Recover(ctx, recovery.Request{Lost: []string{"b1", "c1"}, AcceptLoss: true})
		require.NoError(c, err)
	}, patience, 100*time.Millisecond)

	theirs := newVolume(t, l.Node("a1").Store())
	host := volumeHost(t, l.Cluster, "a1")
	d, err := host.Open(ctx, theirs)
	require.NoError(t, err)
	for b := range int64(4) {
		require.NoError(t, d.Write(ctx, numbered(b, 666, 4096), b*4096, true))
	}
	l.Kill("a1")
	go host.Close()
	l.Net.SetFaults(nil)

	require.NoError(t, l.Node("c1").Root().AcceptRestore(ctx))
	l.rejoin("a1")
	require.Eventually(t, func() bool {
		_, err := os.Stat(filepath.Join(l.DiskPath("a1"), "FOREIGN-JOURNAL"))
		return err == nil
	}, patience, 100*time.Millisecond)

	ours := newVolume(t, l.Node("c1").Store())
	require.Equal(t, theirs, ours)
	host = volumeHost(t, l.Cluster, "c1")
	d, err = host.Open(ctx, ours)
	require.NoError(t, err)
	require.NoError(t, d.Write(ctx, numbered(0, 1, 4096), 0, true))
	l.Kill("c1")
	go host.Close()
	l.Restart("c1")
	<-l.Node("c1").Ready()

	host = volumeHost(t, l.Cluster, "c1")
	defer func() { go host.Close() }()
	d, err = host.Open(ctx, ours)
	require.NoError(t, err)
	read := func(block int64) []byte {
		got := arena.Get(4096)
		var holes nbd.Holes
		require.NoError(t, d.Read(ctx, got, block*4096, &holes))
		require.NoError(t, holes.Fill(got))
		return got
	}
	require.Equal(t, numbered(0, 1, 4096), read(0))
	require.Equal(t, make([]byte, 4096), read(3))
}

func TestJournalOfTheSameHistoryOpensOnANewNode(t *testing.T) {
	inVirtualTime(t, testJournalOfTheSameHistoryOpensOnANewNode)
}

func testJournalOfTheSameHistoryOpensOnANewNode(t *testing.T) {
	l, ctx := startDrillWithDisksApart(t), t.Context()
	l.addGateway()
	l.fallBehind()
	l.loseMajority()
	l.recoverAt("c1")
	require.NoError(t, l.Node("c1").Root().AcceptRestore(ctx))
	require.FileExists(t, filepath.Join(l.DiskPath("a2"), "GAVE-UP-1-IN-1"))

	removed := uint32(l.Node("a2").ID())
	id, _ := diskOf(l.Cluster, "a2")
	l.Kill("a2")
	require.NoError(t, l.Node("c1").Root().RemoveNodes(ctx, []uint32{removed}))
	l.rejoin("a2")
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		_, err := l.Node("c1").Journals().Logs(ctx, uint32(id), store.Log{}, 1)
		require.NoError(c, err)
	}, patience, 100*time.Millisecond)
}

func TestJournalsOpenAfterTheRestoreOfABackupFromBeforeARecovery(t *testing.T) {
	inVirtualTime(t, testJournalsOpenAfterTheRestoreOfABackupFromBeforeARecovery)
}

func testJournalsOpenAfterTheRestoreOfABackupFromBeforeARecovery(t *testing.T) {
	d := startDrill(t, 3)
	b := d.backUp(func(backup.Object) {})
	id, _ := diskOf(d.Cluster, "c1")
	d.Kill("a1")
	d.Kill("b1")
	(&lossDrill{d.Cluster, t}).recoverAt("c1")
	d.Stop("c1")
	for _, name := range d.Names() {
		d.WipeMeta(name)
		require.NoError(t, d.restore(name, b, 2))
	}
	d.resume(d.Names()...)
	require.Eventually(t, func() bool {
		_, err := d.Node("a1").Journals().Fence(t.Context(), uint32(id), store.Log{NS: 1}, 1)
		return err == nil
	}, patience, 100*time.Millisecond)
}
