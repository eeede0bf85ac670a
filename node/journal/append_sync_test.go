package journal

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func TestAppendSyncSyncs(t *testing.T) {
	all := fabrics(t, 2, false)
	h, err := serveDisk(t, all[1], 2).holder(2)
	require.NoError(t, err)
	c := newCell()
	c.add("b", 2, 2)
	c.publish(t)
	journals := NewClient(all[0], c.view, c.live)
	segment := store.Segment{Log: store.Log{NS: 1, Num: 1}, Number: 1, Start: 1}
	require.NoError(t, journals.Append(bg, 2, segment, 1, []store.Record{{LSN: 1}}))
	before := h.Stats().Fsyncs
	life, err := journals.AppendSync(bg, 2, segment, 1, []store.Record{{LSN: 2}})
	require.NoError(t, err)
	require.NotZero(t, life)
	require.GreaterOrEqual(t, int(h.Stats().Fsyncs-before), 1)
}
