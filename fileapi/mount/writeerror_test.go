package mount

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// A program that neither closes nor syncs, such as dd or a logger, must learn of a full cluster.
func TestWritesFailAfterBytesWereDropped(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a := e.mount(rejecting("bad"))
		_, f := e.createIn(a, machine.Root, "file")
		write := func(text string) error {
			_, err := f.Write(ctx, []byte(text), 0)
			return err
		}
		require.NoError(t, write("bad"))
		time.Sleep(2 * maxAge)
		requireFails(t, write("good"), store.KindNoSpace, machine.ReasonQuota)
		for range 3 {
			requireFails(t, write("bad"), store.KindNoSpace, machine.ReasonQuota)
		}

		require.NoError(t, write("good"), "writes work again by themselves")
		require.Equal(t, "good", e.files(e.mount(), machine.Root)["file"])
		require.NoError(t, write("bad"), "and are buffered again")
		require.NoError(t, write("fine"))
		requireFails(t, f.Sync(ctx), store.KindNoSpace, machine.ReasonQuota) // the first write is lost
		e.done(f)
	})
}

// An error that reached the write that caused it is not reported again.
func TestFailedWriteIsReportedOnce(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		_, f := e.createIn(e.mount(rejecting("bad")), machine.Root, "file")
		e.write(f, 0, []byte("bad"))
		requireFails(t, f.Sync(ctx), store.KindNoSpace, machine.ReasonQuota)
		_, err := f.Write(ctx, []byte("bad"), 0)
		requireFails(t, err, store.KindNoSpace, machine.ReasonQuota)
		e.write(f, 0, []byte("good"))
		require.NoError(t, f.Sync(ctx))
		e.done(f)
	})
}
