package fsm

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/intent"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func TestStepsAcrossRangesReportProgress(t *testing.T) {
	inRanges(t, func(t *testing.T, e *ranged) {
		e.make(e.a, "file", machine.TypeFile, 0o666)
		watched, progress := store.WithProgress(ctx)
		steps := 0
		e.host.sending = func(_ context.Context, _, cmd []byte) error {
			require.Equal(t, intent.Owns(cmd), progress.Take(), "before step %d", steps)
			steps++
			return nil
		}
		_, err := e.c.Rename(watched, &machine.Rename{Caller: e.as(0), Dir: e.a, Name: "file", ToDir: e.b, ToName: "file"})
		e.host.sending = nil
		require.NoError(t, err)
		require.GreaterOrEqual(t, steps, 5)
	})
}
