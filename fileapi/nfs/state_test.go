package nfs

import (
	"errors"
	"os"
	"testing"
	"time"

	"github.com/buildbarn/go-xdr/pkg/protocols/nfsv4"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/nfs/clients"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfsclient"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfserr"
)

func TestLocksConflictWithAllKindsOfAMount(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		f := must(e.mount("10.0.0.1").Open(ctx, "f", os.O_RDWR|os.O_CREATE))
		ino := inode(f.Node)
		session := must(e.rows.OpenSession(ctx, &machine.OpenSession{Lease: machine.MaxLease})).Session
		for _, kind := range []machine.LockKind{machine.LockFlock, machine.LockPOSIX, machine.LockOFD} {
			l := machine.Lock{Session: session, Owner: 1, Kind: kind, End: machine.LockEnd}
			require.NoError(t, f.Lock(ctx))
			queued := must(e.rows.SetLock(ctx, &machine.SetLock{Ino: ino, Lock: l, Wait: true}))
			require.False(t, queued.Granted)
			require.Equal(t, machine.LockOFD, queued.Holder.Kind, "a kind that mounts use")
			require.NoError(t, f.Unlock(ctx))
			require.Equal(t, nfserr.Denied, f.Lock(ctx), "the waiter has it now")
			must(e.rows.SetLock(ctx, &machine.SetLock{Ino: ino, Lock: l, Unlock: true}))
		}
	})
}

func TestBlockingLockQueuesOnlyWhileItsRequestRuns(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		holder := must(e.mount("10.0.0.1").Open(ctx, "f", os.O_RDWR|os.O_CREATE))
		cfg := e.config("10.0.0.2")
		cfg.Slots = 4
		waiter := must(must(must(nfsclient.Connect(ctx, cfg)).Mount(ctx, "home")).Open(ctx, "f", os.O_RDWR))
		require.NoError(t, holder.Lock(ctx))
		require.Equal(t, nfserr.Denied, waiter.LockBlocking(ctx))
		require.NoError(t, errors.Join(holder.Unlock(ctx), holder.Lock(ctx)), "nobody waits")

		got := make(chan error)
		go func() { got <- waiter.LockBlocking(ctx) }()
		time.Sleep(time.Second)
		require.NoError(t, holder.Unlock(ctx))
		require.Equal(t, nfserr.Denied, holder.Lock(ctx), "the waiter comes first")
		require.NoError(t, <-got)
		require.EqualValues(t, 1, waiter.LockState.Seqid)
	})
}

func TestLockEndsWithItsHolder(t *testing.T) {
	for name, end := range map[string]func(*env, *nfsclient.File) error{
		"close":   func(_ *env, f *nfsclient.File) error { return f.Close(ctx) },
		"unmount": func(_ *env, f *nfsclient.File) error { return f.Client.Close(ctx) },
		"reboot": func(e *env, _ *nfsclient.File) error {
			cfg := e.config("10.0.0.1")
			cfg.Boot++
			return failure(nfsclient.Connect(ctx, cfg))
		},
	} {
		bubble(t, func(t *testing.T, e *env) {
			holder := must(e.mount("10.0.0.1").Open(ctx, "f", os.O_RDWR|os.O_CREATE))
			require.NoError(t, holder.Lock(ctx))
			namesake := must(e.mount("10.0.0.2").Open(ctx, "f", os.O_RDWR))
			require.Equal(t, nfserr.Denied, namesake.Lock(ctx), name)
			require.NoError(t, end(e, holder), name)
			require.NoError(t, namesake.Lock(ctx), name)
		})
	}
}

func TestSilentClientLosesItsLockAndIsFenced(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		root := e.mount("10.0.0.1")
		silent := must(root.Open(ctx, "f", os.O_RDWR|os.O_CREATE))
		require.NoError(t, silent.Lock(ctx))
		waiter := must(e.mount("10.0.0.2").Open(ctx, "f", os.O_RDWR))
		began := time.Now()
		for waiter.Lock(ctx) != nil {
			time.Sleep(time.Second)
		}
		require.InDelta(t, 80, time.Since(began).Seconds(), 2)
		require.Equal(t, nfserr.Expired, silent.WriteAt(ctx, []byte("late"), 0))
		require.Equal(t, nfserr.Expired, failure(silent.ReadAt(ctx, make([]byte, 1), 0)))
		require.NoError(t, root.Client.Do(ctx, freeOp(silent.LockState)))
		require.Empty(t, must(root.ReadFile(ctx, "f")), "the mount goes on")
	})
}

func TestOpenFileOutlivesItsName(t *testing.T) {
	for _, remover := range []string{"itself", "another"} {
		bubble(t, func(t *testing.T, e *env) {
			root := e.mount("10.0.0.1")
			other := root
			if remover == "another" {
				other = e.mount("10.0.0.2")
			}
			f := must(root.Open(ctx, "f", os.O_RDWR|os.O_CREATE))
			require.NoError(t, f.WriteAt(ctx, pattern(50_000), 0))
			require.NoError(t, other.Remove(ctx, "f"))
			e.idle(5*time.Minute, root, other)
			require.Equal(t, 50_000, must(f.ReadAt(ctx, make([]byte, 60_000), 0)))
			again, err := f.Open(ctx, "", os.O_RDONLY)
			if remover == "another" {
				require.Equal(t, nfserr.Stale, err, "the client has to look the name up again")
			} else {
				require.NoError(t, err)
				require.NoError(t, again.Close(ctx))
			}
			require.NoError(t, f.Close(ctx))
			require.Equal(t, nfserr.Stale, failure(f.Open(ctx, "", os.O_RDONLY)))
			e.idle(time.Minute, root, other)
			require.Equal(t, nfserr.Stale, failure(f.Stat(ctx)), "it was freed")
		})
	}
}

func TestOpensAndLocksAreLimited(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		root := e.mount("10.0.0.1")
		f := must(root.Open(ctx, "f", os.O_RDWR|os.O_CREATE))
		e.nodes[0].crowded.Store(true)
		for range clients.CountEvery - 2 {
			require.NoError(t, f.Lock(ctx))
		}
		require.Equal(t, nfserr.NoSpc, f.Lock(ctx))
		require.Equal(t, nfserr.NoSpc, root.WriteFile(ctx, "f", nil))
		require.Equal(t, nfserr.NoSpc, root.WriteFile(ctx, "g", nil))
		require.NoError(t, e.mount("10.0.0.2").WriteFile(ctx, "g", nil))
		require.NoError(t, errors.Join(f.WriteAt(ctx, []byte("x"), 0), f.Unlock(ctx), f.Close(ctx)))
		e.nodes[0].crowded.Store(false)
		time.Sleep(time.Second)
		require.NoError(t, root.WriteFile(ctx, "f", nil))
	})
}

func TestStateidsAreChecked(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		root := e.mount("10.0.0.1")
		f := must(root.Open(ctx, "f", os.O_RDWR|os.O_CREATE))
		reader := must(root.Open(ctx, "f", os.O_RDONLY))
		write := func(n nfsclient.Node, s nfsv4.Stateid4) error {
			return (&nfsclient.File{Node: n, State: s}).WriteAt(ctx, []byte("x"), 0)
		}
		require.Equal(t, nfserr.OpenMode, write(f.Node, reader.State))
		require.Equal(t, nfserr.OpenMode, reader.Lock(ctx))
		require.Equal(t, nfserr.BadStateID, write(must(root.Open(ctx, "g", os.O_CREATE)).Node, f.State))
		require.Equal(t, nfserr.BadStateID, write(must(e.mount("10.0.0.2").Lookup(ctx, "f")), f.State))
		require.Equal(t, nfserr.Access, write(f.As(1000), anonymousState))
		require.NoError(t, f.Chmod(ctx, 0o600))
		require.Equal(t, nfserr.Access, failure((&nfsclient.File{Node: f.As(1000)}).ReadAt(ctx, make([]byte, 1), 0)))

		require.NoError(t, f.Lock(ctx))
		held := f.LockState
		require.NoError(t, write(f.Node, held))
		require.Equal(t, nfserr.LocksHeld, f.Client.Do(ctx, freeOp(held)))
		require.NoError(t, f.Unlock(ctx))
		require.Equal(t, nfserr.OldStateID, write(f.Node, held))
		require.NoError(t, f.Close(ctx))
		require.Equal(t, nfserr.BadStateID, write(f.Node, f.State))
	})
}

func TestLossOfOneExportIsNotReportedForTheWholeClient(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		root := e.mount("10.0.0.1")
		require.NoError(t, e.files.Delete(ctx, e.fs, true))
		for i := range uint32(3) {
			time.Sleep(clients.LeaseTime)
			var result nfsv4.Sequence4resok
			args := nfsv4.Sequence4args{SaSessionid: root.Client.Session(), SaSequenceid: 100 + i}
			require.NoError(t, root.Client.DoAlone(ctx, nfsclient.NewOp(nfsv4.OP_SEQUENCE, &args, &result)))
			require.Zero(t, result.SrStatusFlags)
		}
	})
}
