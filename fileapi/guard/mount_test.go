package guard

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
)

// passing is what a mount reaches: a node, which holds it to its grant.
type passing struct {
	store.Store
	node
}

func (p *passing) Do(ctx context.Context, fs store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	return p.node.Do(ctx, fs, key, cmd, placed...)
}

func (p *passing) Ask(ctx context.Context, fs store.NS, key, query []byte) ([]byte, error) {
	return p.node.Ask(ctx, fs, key, query)
}

func (p *passing) Put(ctx context.Context, o store.Owner, c store.Class, b []byte) (store.Placed, error) {
	placed, err := p.Store.Put(ctx, o, c, b)
	if err == nil {
		p.guard.Stored(p.mount, placed.Blob)
	}
	return placed, err
}

func (p *passing) Get(ctx context.Context, ref store.Ref, off, n int) (*store.Bytes, error) {
	if err := p.guard.Read(p.mount, ref.Blob); err != nil {
		return nil, err
	}
	return p.Store.Get(ctx, ref, off, n)
}

// A mount through an access point writes and reads, also behind a change to a node that has told
// it of nothing.
func TestMountChangesNodes(t *testing.T) {
	w := newWorld(t, toA)
	_, m := w.mount("fsap-a")
	at := &passing{w.store, node{w.store, w.guard, m}}
	ctx, log := t.Context(), slog.New(slog.DiscardHandler)
	fs, err := mount.Open(ctx, mount.Config{Store: at, FS: w.fs.NS, Logger: log})
	require.NoError(t, err)
	defer func() { require.NoError(t, fs.Close(context.Background())) }()

	data := bytes.Repeat([]byte("0123456789abcdef"), 1<<19)
	_, f, err := fs.Create(ctx, &machine.Make{Dir: m.Root, Name: "f", Type: machine.TypeFile, Mode: 0o600}, uint32(os.O_RDWR))
	require.NoError(t, err)
	defer func() { require.NoError(t, f.Close()) }()
	for off := 0; off < len(data); off += 1 << 20 {
		_, err := f.Write(ctx, data[off:off+1<<20], int64(off))
		require.NoError(t, err)
	}
	require.NoError(t, f.Sync(ctx))
	for range 3 {
		got := make([]byte, 1<<20)
		for off := 0; off < len(data); off += len(got) {
			n, err := f.Read(ctx, got, int64(off))
			require.NoError(t, err)
			require.True(t, bytes.Equal(data[off:off+len(got)], got[:n]), "at %d", off)
		}
		w.guard.blobs.forget()
		w.guard.used.forget()
	}
}

// forget leaves what another node knows: nothing.
func (r *remembered[K]) forget() { r.until.Clear() }

// What a mount through an access point makes belongs to the access point's user, also when it makes
// much in a directory of its own: what it is told comes from the node.
func TestMountKnowsWhoOwnsItsFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, toA)
		_, m := w.mount("fsap-a")
		at := &passing{w.store, node{w.store, w.guard, m}}
		ctx, log := t.Context(), slog.New(slog.DiscardHandler)
		fs, err := mount.Open(ctx, mount.Config{Store: at, FS: w.fs.NS, Logger: log})
		require.NoError(t, err)
		defer func() { require.NoError(t, fs.Close(context.Background())) }()
		for i := range 20 {
			_, err := fs.Lookup(ctx, &machine.Caller{}, m.Root, fmt.Sprint(i))
			require.Equal(t, machine.ReasonName, store.ReasonOf(err))
			made, f, err := fs.Create(ctx, &machine.Make{Dir: m.Root, Name: fmt.Sprint(i), Type: machine.TypeFile, Mode: 0o600}, uint32(os.O_RDWR))
			require.NoError(t, err)
			require.Equal(t, m.User.UID, made.UID)
			require.NoError(t, f.Close())
			time.Sleep(500 * time.Millisecond)
		}
	})
}
