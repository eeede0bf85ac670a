package mount

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func TestUnnamedFiles(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		fs, other := e.mount(), e.mount()
		x := &machine.MakeUnnamed{Dir: machine.Root, Mode: 0o600}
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
