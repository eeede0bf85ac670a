package nfs

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/buildbarn/go-xdr/pkg/protocols/nfsv4"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/nfs/clients"
	"github.com/cairn-storage/cairn/fileapi/nfs/export"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfsclient"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfserr"
)

// lossy is a connection that delivers only replies to retransmissions. A reply counts as lost when the
// server has begun to send it.
type lossy struct {
	net.Conn
	requests int
	reading  bool
	lose     func() bool
}

func (c *lossy) Write(p []byte) (int, error) {
	c.reading = false
	return c.Conn.Write(p)
}

func (c *lossy) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if !c.reading {
		c.reading = true
		c.requests++
	}
	if c.requests > 1 && c.lose() {
		return 0, io.ErrUnexpectedEOF
	}
	return n, err
}

// mountLossy returns a mount whose requests run on one node, and then again on the other.
func (e *env) mountLossy(lose func() bool) nfsclient.Node {
	cfg := e.config("10.0.0.1")
	dial := cfg.Dial
	cfg.Dial = func(ctx context.Context) (net.Conn, error) { return &lossy{Conn: must(dial(ctx)), lose: lose}, nil }
	return must(must(nfsclient.Connect(ctx, cfg)).Mount(ctx, "home"))
}

func TestEveryOperationRunsOnceThoughBothNodesGetIt(t *testing.T) {
	for _, split := range []bool{false, true} {
		bubble(t, func(t *testing.T, e *env) {
			root := e.mountLossy(func() bool { return true })
			a, b := must(root.Mkdir(ctx, "a", 0o755)), must(root.Mkdir(ctx, "b", 0o755))
			if split {
				e.split("a", "b")
			}
			f := must(a.Open(ctx, "f", os.O_RDWR|os.O_CREATE|os.O_EXCL))
			require.EqualValues(t, 1, f.State.Seqid)
			before := must(f.Stat(ctx)).Change
			require.NoError(t, f.WriteAt(ctx, pattern(100), 0))
			require.NoError(t, f.WriteAt(ctx, pattern(100_000), 100))
			require.NoError(t, f.Chmod(ctx, 0o600))
			require.Equal(t, before+3, must(f.Stat(ctx)).Change)
			require.NoError(t, f.Lock(ctx))
			require.NoError(t, f.Unlock(ctx))
			require.EqualValues(t, 2, f.LockState.Seqid)
			require.NoError(t, f.Client.Do(ctx, freeOp(f.LockState)))
			require.NoError(t, f.Close(ctx))
			require.NoError(t, f.Link(ctx, b, "link"))
			require.NoError(t, a.Rename(ctx, "f", b, "g"))
			require.NoError(t, b.Remove(ctx, "link"))
			require.NoError(t, root.Remove(ctx, "a"))
			require.Equal(t, nfserr.NoEnt, root.Remove(ctx, "a"))
			require.Equal(t, []string{"g"}, must(b.List(ctx)))
			require.Equal(t, slices.Concat(pattern(100), pattern(100_000)), must(b.ReadFile(ctx, "g")))
			require.InDelta(t, e.nodes[0].commands.Load(), e.nodes[1].commands.Load(), 1, "both ran everything")
		})
	}
}

func (e *env) split(dirs ...string) {
	for _, dir := range dirs {
		start, _, err := e.files.RegionOf(ctx, e.fs, "/"+dir)
		require.NoError(e.t, err)
		e.mem.Split(e.fs.NS, start.Key())
	}
}

func freeOp(s nfsv4.Stateid4) nfsclient.Op {
	return nfsclient.NewOp(nfsv4.OP_FREE_STATEID, &s, nil)
}

func TestLateCommandOfAStalledNodeChangesNothing(t *testing.T) {
	const stall = 5 * time.Minute
	t.Run("after a success", func(t *testing.T) {
		bubble(t, func(t *testing.T, e *env) {
			root := e.mount("10.0.0.1")
			f := must(root.Open(ctx, "f", os.O_RDWR|os.O_CREATE))
			e.nodes[0].delay.Store(int64(stall))
			require.NoError(t, f.WriteAt(ctx, []byte("old"), 0))
			require.NoError(t, f.WriteAt(ctx, []byte("new"), 0))
			e.idle(stall, root)
			require.Equal(t, "new", string(must(root.ReadFile(ctx, "f"))))
		})
	})
	t.Run("after a failure", func(t *testing.T) {
		bubble(t, func(t *testing.T, e *env) {
			root := e.mount("10.0.0.1")
			e.nodes[0].delay.Store(int64(stall))
			require.Equal(t, nfserr.NoEnt, root.Remove(ctx, "f"))
			require.NoError(t, e.mount("10.0.0.2").WriteFile(ctx, "f", nil))
			e.idle(stall, root)
			require.Equal(t, []string{"f"}, must(root.List(ctx)))
		})
	})
}

func TestCommittedWriteSucceedsThoughItsReplayFindsNoSpace(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		root := e.mountLossy(e.nodes[1].full.Load)
		f := must(root.Open(ctx, "f", os.O_RDWR|os.O_CREATE))
		e.nodes[1].full.Store(true)
		require.NoError(t, f.WriteAt(ctx, pattern(100_000), 0))
		require.Equal(t, nfserr.NoSpc, f.WriteAt(ctx, pattern(200_000), 0), "it failed first, and that stands")
		require.Equal(t, pattern(100_000), must(root.ReadFile(ctx, "f")))
	})
}

func TestNodeThatIsCutOffSendsItsClientsAway(t *testing.T) {
	for _, busy := range []bool{true, false} {
		bubble(t, func(t *testing.T, e *env) {
			root := e.mount("10.0.0.1")
			f := must(root.Open(ctx, "f", os.O_RDWR|os.O_CREATE))
			require.NoError(t, f.Lock(ctx))
			other := e.mount("10.0.0.2")
			synctest.Wait()
			e.nodes[0].cut.Store(true)
			began := time.Now()
			if busy {
				require.NoError(t, f.WriteAt(ctx, []byte("x"), 0))
				require.Less(t, time.Since(began), 20*time.Second)
			}
			e.idle(5*time.Minute, root, other)
			require.Equal(t, nfserr.Denied, must(other.Open(ctx, "f", os.O_RDWR)).Lock(ctx))
			require.NoError(t, f.Unlock(ctx))
		})
	}
}

func TestCommitsOfASmallFile(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		root, commands := e.mount("10.0.0.1"), &e.nodes[0].commands
		require.NoError(t, root.WriteFile(ctx, "f", pattern(4096)))
		require.EqualValues(t, 3, commands.Swap(0))
		must(root.ReadFile(ctx, "f"))
		require.EqualValues(t, 2, commands.Swap(0))
		require.Equal(t, nfserr.NoEnt, failure(root.ReadFile(ctx, "absent")))
		require.Zero(t, commands.Load())
	})
}

func TestAnotherRequestWithAUsedSequenceNumberRuns(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		root := e.mount("10.0.0.1")
		require.NoError(t, errors.Join(root.WriteFile(ctx, "a", nil), root.WriteFile(ctx, "b", nil)))
		for _, name := range []string{"a", "b", "b"} {
			require.NoError(t, root.Client.DoAlone(ctx,
				nfsclient.NewOp(nfsv4.OP_SEQUENCE, &nfsv4.Sequence4args{SaSessionid: root.Client.Session(), SaSequenceid: 100}, &nfsv4.Sequence4resok{}),
				nfsclient.NewOp(nfsv4.OP_PUTFH, &nfsv4.Putfh4args{Object: root.Handle}, nil),
				nfsclient.NewOp(nfsv4.OP_REMOVE, &nfsv4.Remove4args{Target: name}, nil),
			))
		}
		require.Empty(t, must(e.mount("10.0.0.2").List(ctx)))
	})
}

func TestClientsGoOnWithoutTheirRecords(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		root := e.mount("10.0.0.1")
		f := must(root.Open(ctx, "f", os.O_RDWR|os.O_CREATE))
		require.NoError(t, f.Lock(ctx))
		e.nodes[0].noTable.Store(true)
		e.nodes[1].noTable.Store(true)
		e.idle(5*time.Minute, root)
		require.WithinDuration(t, time.Now(), must(e.rows.Sessions(ctx, 0, 1)).List[0].Renewed.Std(), clients.LeaseTime)
		require.NoError(t, f.Unlock(ctx))
	})
}

func TestRetransmittedOpenGetsTheFileThatItHasOpened(t *testing.T) {
	for name, change := range map[string]func(e *env, a, b nfsclient.Node) error{
		"removed":  func(_ *env, a, _ nfsclient.Node) error { return a.Remove(ctx, "f") },
		"replaced": func(_ *env, a, b nfsclient.Node) error { return b.Rename(ctx, "f", a, "f") },
		"read-only": func(e *env, _, _ nfsclient.Node) error {
			e.allow(export.Rule{Network: network, ReadOnly: true})
			return nil
		},
	} {
		bubble(t, func(t *testing.T, e *env) {
			other := e.mount("10.0.0.2")
			a, b := must(other.Mkdir(ctx, "a", 0o755)), must(other.Mkdir(ctx, "b", 0o755))
			e.split("a", "b")
			require.NoError(t, errors.Join(a.WriteFile(ctx, "f", nil), b.WriteFile(ctx, "f", nil)))
			first := inode(must(a.Lookup(ctx, "f")))
			opening := false
			dir := must(e.mountLossy(func() bool {
				if opening {
					require.NoError(t, change(e, a, b))
				}
				return opening
			}).Lookup(ctx, "a"))
			opening = true
			f := must(dir.Open(ctx, "f", os.O_RDWR))
			opening = false
			require.Equal(t, first, inode(f.Node), name)
			require.NoError(t, f.Close(ctx), name)
			if name == "replaced" {
				require.Empty(t, must(dir.ReadFile(ctx, "f")), "a file of another range than its directory")
			}
		})
	}
}
