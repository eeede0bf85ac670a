package mount

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store/memstore"
)

// Going through more files than a mount can have leases on takes a call for many, to the end.
func TestLargeDirectory(t *testing.T) {
	if testing.Short() {
		t.Skip("creates more files than the inode cache holds")
	}
	bubble(t, func(t *testing.T, e *env) {
		const files = maxKnown + maxKnown/4
		maker := e.mount()
		dir := e.busyDir(maker)
		for i := range files {
			_, err := maker.Make(ctx, &machine.Make{Dir: dir, Name: fmt.Sprint(i), Type: machine.TypeFile})
			require.NoError(t, err)
		}
		var w wire
		fs := e.mount(func(f *memstore.Faulty) {
			f.BeforeAsk = func(context.Context, []byte, []byte) error {
				w.queries.Add(1)
				time.Sleep(5 * time.Millisecond)
				return nil
			}
		})
		for page, after := (&machine.Entries{}), uint64(0); !page.End; {
			var err error
			page, err = fs.Entries(ctx, dir, after, 1000, false)
			require.NoError(t, err)
			for _, x := range page.List {
				a, err := fs.Lookup(ctx, &machine.Caller{}, dir, x.Name)
				require.NoError(t, err)
				require.Equal(t, x.Ino, a.Ino)
				after = x.Cookie
			}
		}
		require.Less(t, w.queries.Load(), int64(files/20))
		fs.leases.Lock()
		defer fs.leases.Unlock()
		require.LessOrEqual(t, len(fs.leases.known), maxKnown)
	})
}

// rm -r lists a directory before there is a lease on it, so the names cannot be remembered then.
func TestListedNamesAreNotLookedUpOneByOne(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		const files = 500
		dir := e.tree(e.mount(), files)
		time.Sleep(2 * lull) // else both mounts ask for the directory at one instant, and the loser rests
		var w wire
		fs := e.mount(w.faults)
		page, err := fs.Entries(ctx, dir, 0, 2*files, false)
		require.NoError(t, err)
		for _, x := range page.List {
			_, err := fs.Lookup(ctx, &machine.Caller{}, dir, x.Name)
			require.NoError(t, err)
			time.Sleep(5 * time.Millisecond)
		}
		require.Less(t, w.queries.Load(), int64(files/10))
	})
}
