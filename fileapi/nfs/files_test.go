package nfs

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/buildbarn/go-xdr/pkg/protocols/nfsv4"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/nfs/export"
	"github.com/cairn-storage/cairn/fileapi/nfs/fattr"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfserr"
	"github.com/cairn-storage/cairn/fileapi/replica"
)

func TestRandomWritesReadBackAndAreCompacted(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		root, rng := e.mount("10.0.0.1"), rand.New(rand.NewPCG(1, 2))
		f := must(root.Open(ctx, "f", os.O_RDWR|os.O_CREATE))
		const base = machine.ChunkSize - 1<<20
		want := make([]byte, base+2<<20)
		require.NoError(t, f.WriteAt(ctx, []byte{0}, int64(len(want)-1)))
		for range 400 {
			data := pattern(1 + rng.IntN(30_000))
			off := base + rng.IntN(2<<20-len(data))
			copy(want[off:], data)
			require.NoError(t, f.WriteAt(ctx, data, int64(off)))
		}
		require.True(t, bytes.Equal(want, must(root.ReadFile(ctx, "f"))))
		ino := must(e.rows.Lookup(ctx, &machine.Caller{}, machine.Root, "f")).Ino
		fragmented := func() bool {
			return slices.ContainsFunc(must(e.rows.Map(ctx, ino, 0, uint64(len(want)))).Chunks, func(k machine.ChunkMap) bool {
				inline := 0
				for _, x := range k.Extents {
					inline += len(x.Data)
				}
				return len(k.Extents) > machine.FewExtents || inline > machine.FewInline
			})
		}
		require.True(t, fragmented())
		time.Sleep(5 * time.Second)
		require.False(t, fragmented())
		require.True(t, bytes.Equal(want, must(root.ReadFile(ctx, "f"))))
	})
}

func TestCloseToOpenWithAMount(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		root, m := e.mount("10.0.0.1"), e.fuse()
		for i := range 40 { // the mount gets leases, and the directory
			made, f, err := m.Create(ctx, &machine.Make{Dir: machine.Root, Name: fmt.Sprint("f", i), Type: machine.TypeFile, Mode: 0o644}, unix.O_RDWR)
			require.NoError(t, err)
			must(f.Write(ctx, []byte("from the mount"), 0))
			require.NoError(t, errors.Join(f.Flush(ctx, 0), f.Close()))
			if i%10 < 9 {
				continue
			}
			require.Equal(t, "from the mount", string(must(root.ReadFile(ctx, fmt.Sprint("f", i)))))
			require.NoError(t, root.WriteFile(ctx, fmt.Sprint("f", i), []byte("nfs")))
			require.EqualValues(t, 3, must(m.Attr(ctx, made.Ino)).Size)
			require.Len(t, must(root.List(ctx)), i+1)
		}
	})
}

func TestWriteOutwaitsTheLeaseOfADeadMount(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		f := must(e.mount("10.0.0.1").Open(ctx, "f", os.O_RDWR|os.O_CREATE))
		dead := machine.Caller{Session: must(e.rows.OpenSession(ctx, &machine.OpenSession{Lease: 15_000})).Session}
		must(e.rows.Lease(ctx, &machine.Lease{Caller: dead, Inos: []machine.Ino{inode(f.Node)}}))
		began := time.Now()
		require.NoError(t, f.WriteAt(ctx, pattern(50_000), 0))
		require.InDelta(t, 16, time.Since(began).Seconds(), 1)
	})
}

func TestListingHasEveryNameOnce(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		dir := must(e.mount("10.0.0.1").Mkdir(ctx, "d", 0o700))
		f := must(dir.Open(ctx, "f", os.O_CREATE))
		want := []string{"f"}
		for i := range 100 {
			want = append(want, fmt.Sprint("not UTF-8 \xff", strings.Repeat("x", 2*i)))
			require.NoError(t, f.Link(ctx, dir, want[i+1]))
		}
		require.Equal(t, want, must(dir.List(ctx)))
		require.Equal(t, nfserr.Access, failure(dir.As(1000).List(ctx)))
	})
}

func TestSnapshots(t *testing.T) {
	for _, split := range []bool{false, true} {
		bubble(t, func(t *testing.T, e *env) {
			root := e.mount("10.0.0.1")
			dir := must(root.Mkdir(ctx, "d", 0o755))
			require.NoError(t, root.WriteFile(ctx, "f", []byte("old")))
			if split {
				e.split("d")
			}
			all := must(root.Lookup(ctx, snapshotsName))
			before := must(all.Stat(ctx)).Change
			must(e.rows.TakeSnapshot(ctx, &machine.TakeSnapshot{Name: "s"}))
			require.NotEqual(t, before, must(all.Stat(ctx)).Change)
			require.Equal(t, []string{"s"}, must(all.List(ctx)))
			require.NoError(t, root.WriteFile(ctx, "f", []byte("new")))
			past := must(all.Lookup(ctx, "s"))
			require.Equal(t, "old", string(must(past.ReadFile(ctx, "f"))))
			require.Equal(t, nfserr.ROFS, past.WriteFile(ctx, "f", nil))
			require.Equal(t, dir.Handle, must(past.Lookup(ctx, "d", "..", "..", "..", "d")).Handle)

			f := must(past.Open(ctx, "f", os.O_RDONLY))
			require.NoError(t, e.rows.DeleteSnapshot(ctx, &machine.DeleteSnapshot{Name: "s"}))
			require.Equal(t, nfserr.Stale, failure(f.ReadAt(ctx, make([]byte, 1), 0)))
			session := must(e.rows.Sessions(ctx, 0, 1)).List[0].ID
			require.NoError(t, root.Client.Close(ctx))
			require.Zero(t, must(e.rows.Holdings(ctx, session)).Open)
		})
	}
}

func TestReplicaIsReadOnly(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		root := e.mount("10.0.0.1")
		require.NoError(t, root.WriteFile(ctx, "f", pattern(50_000)))
		e.fs = must(e.files.Replicate(ctx, nil, e.fs, "copy"))
		require.NoError(t, replica.New(e.files, e.mem, nil).Copy(ctx, "home", 1))
		e.allow(export.Rule{Network: network, Root: true})
		copied := must(root.Client.Mount(ctx, "copy"))
		require.Equal(t, pattern(50_000), must(copied.ReadFile(ctx, "f")))
		require.Equal(t, nfserr.ROFS, copied.WriteFile(ctx, "f", nil))
		require.Equal(t, nfserr.ROFS, failure(copied.Open(ctx, "f", os.O_RDWR)))
		require.Equal(t, nfserr.ROFS, copied.Remove(ctx, "f"))
	})
}

func TestTrash(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		require.NoError(t, e.files.SetTrash(ctx, e.fs, time.Hour))
		root := e.mount("10.0.0.1")
		dir := must(root.Mkdir(ctx, "d", 0o755))
		require.NoError(t, dir.WriteFile(ctx, "f", []byte("kept")))
		require.NoError(t, errors.Join(dir.Remove(ctx, "f"), root.Remove(ctx, "d")))
		require.Equal(t, nfserr.Stale, dir.WriteFile(ctx, "g", nil))
		require.Equal(t, nfserr.Stale, failure(dir.Lookup(ctx, "f")))
		must(e.files.Restore(ctx, e.fs, catalog.RestoreOptions{Path: "/d"}))
		require.Equal(t, "kept", string(must(must(root.Lookup(ctx, "d")).ReadFile(ctx, "f"))))
	})
}

func TestTrashHasTheNameBeforeASillyRename(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		require.NoError(t, e.files.SetTrash(ctx, e.fs, time.Hour))
		root := e.mount("10.0.0.1")
		f := must(root.Open(ctx, "f", os.O_RDWR|os.O_CREATE))
		silly, similar := fmt.Sprintf(".nfs%016x00000001", uint64(inode(f.Node))), fmt.Sprintf(".nfs%024x", 1)
		require.NoError(t, errors.Join(root.Rename(ctx, "f", root, similar), root.Rename(ctx, similar, root, "f")))
		require.NoError(t, root.Rename(ctx, "f", root, silly))
		require.Empty(t, must(root.List(ctx)))
		require.NoError(t, errors.Join(f.WriteAt(ctx, []byte("kept"), 0), f.Close(ctx)))
		must(e.files.Restore(ctx, e.fs, catalog.RestoreOptions{Path: "/f"}))
		require.NoError(t, root.Rename(ctx, "f", root, silly), "it is not open")
		require.Equal(t, "kept", string(must(root.ReadFile(ctx, silly))))
	})
}

func TestSillyRenameCountsAsAReplacement(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		require.NoError(t, errors.Join(e.files.SetTrash(ctx, e.fs, time.Hour), e.rows.UpgradeRemovals(ctx)))
		root := e.mount("10.0.0.1")
		old := must(root.Open(ctx, "f", os.O_RDWR|os.O_CREATE))
		require.NoError(t, root.WriteFile(ctx, "new", []byte("v2")))
		time.Sleep(time.Second)
		since := time.Now()
		require.NoError(t, root.Rename(ctx, "f", root, fmt.Sprintf(".nfs%016x00000001", uint64(inode(old.Node)))))
		require.NoError(t, errors.Join(root.Rename(ctx, "new", root, "f"), old.Close(ctx)))
		time.Sleep(time.Second)
		require.NoError(t, root.Remove(ctx, "f"))
		must(e.files.Restore(ctx, e.fs, catalog.RestoreOptions{Path: "/", At: since}))
		require.Equal(t, "v2", string(must(root.ReadFile(ctx, "f"))))
	})
}

func TestQuota(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		dir := must(e.mount("10.0.0.1").Mkdir(ctx, "d", 0o755))
		require.NoError(t, e.files.Limit(ctx, e.fs, "/d", func(u *machine.Usage) { u.Bytes = 100_000 }))
		require.NoError(t, dir.WriteFile(ctx, "a", pattern(60_000)))
		require.Equal(t, nfserr.DQuot, dir.WriteFile(ctx, "b", pattern(60_000)))
		require.Len(t, e.mem.GC(), 1, "the rejected blob")
		space := must(dir.Attrs(ctx, fattr.Of(nfsv4.FATTR4_SPACE_AVAIL, nfsv4.FATTR4_SPACE_TOTAL)))
		require.Equal(t, []uint64{40_000, 100_000}, []uint64{space.Uint64(), space.Uint64()})
	})
}

func TestThroughputLimit(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		e.change(func(s *catalog.Settings) { s.Throughput = catalog.Throughput{Mode: catalog.Provisioned, MiBps: 1} })
		root := e.mount("10.0.0.1")
		began := time.Now()
		require.NoError(t, root.WriteFile(ctx, "f", make([]byte, 12<<20)))
		require.InDelta(t, 12, time.Since(began).Seconds(), 2)
		must(root.ReadFile(ctx, "f"))
		require.InDelta(t, 16, time.Since(began).Seconds(), 2, "reads count a third")
	})
}

func TestOpeningAFileKeepsItInItsTier(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		require.NoError(t, e.files.SetLifecycle(ctx, e.fs, machine.Rules{IA: 1}))
		root := e.mount("10.0.0.1")
		require.NoError(t, errors.Join(root.WriteFile(ctx, "used", pattern(200_000)), root.WriteFile(ctx, "idle", pattern(200_000))))
		time.Sleep(48 * time.Hour)
		must(root.ReadFile(ctx, "used"))
		at := must(e.rows.Pass(ctx, &machine.Pass{Worker: 1}))
		moves := must(e.rows.Transitions(ctx, at.Next)).List
		require.Len(t, moves, 1)
		require.Equal(t, inode(must(root.Lookup(ctx, "idle"))), moves[0].Ino)
	})
}
