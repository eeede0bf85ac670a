package mount

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/store"
)

// gated rejects the commands of a later cluster version while it has an error.
type gated struct {
	store.Store
	err atomic.Pointer[error]
}

func (g *gated) Do(ctx context.Context, ns store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	if err := g.err.Load(); err != nil && fsm.New().Requires(cmd) != 0 {
		return nil, *err
	}
	return g.Store.Do(ctx, ns, key, cmd, placed...)
}

func TestUnnamedFiles(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		gate, other := &gated{Store: e.mem}, e.mount()
		fs, err := Open(ctx, Config{Store: gate, FS: e.ns})
		require.NoError(t, err)
		e.mounts = append(e.mounts, fs)
		x := &machine.MakeUnnamed{Dir: machine.Root, Mode: 0o600}
		for _, refusal := range []error{version.NotFinalized("run", version.V3, version.Baseline), store.Errorf(store.KindUnknownFormat, "run", "old node")} {
			gate.err.Store(&refusal)
			_, _, err = fs.CreateUnnamed(ctx, x, unix.O_RDWR)
			requireFails(t, err, store.KindInvalid, machine.ReasonSupport)
		}
		gate.err.Store(nil)

		kept, f, err := fs.CreateUnnamed(ctx, x, unix.O_RDWR)
		require.NoError(t, err)
		dropped, g, err := fs.CreateUnnamed(ctx, x, unix.O_RDWR)
		require.NoError(t, err)
		e.write(g, 0, noise(1, 1<<20))
		e.done(g)
		time.Sleep(time.Minute)
		_, err = other.Attr(ctx, dropped.Ino)
		requireFails(t, err, store.KindNotFound, machine.ReasonStale)

		e.write(f, 0, []byte("whole"))
		_, err = fs.Link(ctx, &machine.Link{Ino: kept.Ino, Dir: machine.Root, Name: "f"})
		require.NoError(t, err)
		require.Equal(t, "whole", string(e.content(other, "f")), "before the file is closed")
		e.done(f)
		time.Sleep(time.Minute)
		require.Equal(t, "whole", string(e.content(other, "f")))
	})
}
