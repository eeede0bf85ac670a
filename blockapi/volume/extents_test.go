package volume

import (
	"iter"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
)

// joined returns the extents up to end, neighbours with the same flags as one.
func joined(t *testing.T, all iter.Seq2[nbd.Extent, error], end int64) (out []nbd.Extent) {
	at := int64(0)
	for e, err := range all {
		require.NoError(t, err)
		require.Positive(t, e.Length)
		if e.Length = min(e.Length, end-at); e.Length == 0 {
			break
		}
		at += e.Length
		if n := len(out) - 1; n >= 0 && out[n].Flags == e.Flags {
			out[n].Length += e.Length
		} else {
			out = append(out, e)
		}
	}
	require.Equal(t, end, at)
	return out
}

func TestExtents(t *testing.T) {
	e := newEnv(t)
	v := e.open(e.create(100))
	const page, mib, gib = machine.PageSize, int64(1) << 20, int64(1) << 30
	require.NoError(t, write(v, 0, fill(page, 1), false))
	require.NoError(t, write(v, 3*gib, fill(page, 1), false))
	id, err := v.Snapshot(ctx, &machine.CreateSnapshot{})
	require.NoError(t, err)
	require.NoError(t, write(v, 50*gib, fill(page, 1), false))
	require.NoError(t, v.flushTo(ctx, v.log.Last()))
	require.NoError(t, write(v, 3*gib+page, fill(1000, 1), false)) // not flushed

	hole := uint32(nbd.ExtentHole | nbd.ExtentZero)
	var asked atomic.Int32
	e.store.SetFaults(func(string) (before, after error) {
		asked.Add(1)
		return nil, nil
	})
	require.Equal(t, []nbd.Extent{
		{Length: page}, {Length: 3*gib - page, Flags: hole}, {Length: page + 1000},
		{Length: 47*gib - page - 1000, Flags: hole}, {Length: page}, {Length: 50*gib - page, Flags: hole},
	}, joined(t, v.Extents(ctx, nil, 0, 100*gib), 100*gib))
	require.Less(t, int(asked.Load()), 50, "holes are passed over")

	since := &machine.Target{Snapshot: id}
	require.Equal(t, []nbd.Extent{
		{Length: 3 * gib}, {Length: mib / 2, Flags: nbd.ExtentChanged}, {Length: 47*gib - mib/2},
		{Length: mib / 2, Flags: nbd.ExtentChanged}, {Length: 10*gib - mib/2},
	}, joined(t, v.Extents(ctx, since, 0, 60*gib), 60*gib))

	s, err := OpenAt(ctx, e.config(), e.ns, *since)
	require.NoError(t, err)
	defer s.Close()
	require.Equal(t, []nbd.Extent{{Length: page}, {Length: 3*gib - page, Flags: hole}, {Length: page}, {Length: 7*gib - page, Flags: hole}},
		joined(t, s.Extents(ctx, nil, 0, 10*gib), 10*gib))

	// A snapshot that waits for a flush gets it.
	id, err = v.Snapshot(ctx, &machine.CreateSnapshot{})
	require.NoError(t, err)
	require.Equal(t, []nbd.Extent{{Length: 10 * gib}}, joined(t, v.Extents(ctx, &machine.Target{Snapshot: id}, 0, 10*gib), 10*gib))
	require.NoError(t, v.Close(ctx))
}
