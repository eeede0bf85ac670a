package catalog

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// A filesystem from before an upgrade is reaped on a full disk, and gets its regions when there is space.
func TestFullDiskPostponesRegions(t *testing.T) {
	m, reaps := fsm.New(), 0
	var rejection error = &store.Error{Kind: store.KindNoSpace}
	c := New(&memstore.Faulty{Store: memstore.New(m), BeforeDo: func(_ context.Context, _, cmd []byte) error {
		if machine.Reaps(cmd) {
			reaps++
		}
		_, op := machine.OpenMessage(cmd)
		if op == machine.OpDivide {
			return rejection
		}
		return nil
	}}, slog.New(slog.DiscardHandler))
	f := create(t, c, "old", "alice")
	c.now = func() time.Time { return time.Now().Add(2 * tidyEvery) }
	for _, rejection = range []error{&store.Error{Kind: store.KindNoSpace}, nil} {
		_, err := c.Rows(f).TakeSnapshot(ctx, &machine.TakeSnapshot{Name: "s"})
		require.NoError(t, err)
		require.NoError(t, c.Rows(f).DeleteSnapshot(ctx, &machine.DeleteSnapshot{Name: "s"}))
		reaps = 0
		require.NoError(t, c.Tidy(t.Context()))
		require.Positive(t, reaps)
		l, err := c.Rows(f).Layout(t.Context())
		require.NoError(t, err)
		require.Equal(t, rejection == nil, l.First != 0)
	}
}
