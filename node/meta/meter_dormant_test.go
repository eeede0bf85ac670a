package meta

import (
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

func TestSurveysSkipARangeUntilItIsWritten(t *testing.T) {
	var m meter
	mirror := newMirror(nil)
	for ns := range store.NS(3) {
		r := &rangeRow{ns: ns}
		mirror.set(ns, 1, []*rangeRow{r})
		m.of(r).setSize(100, nil)
		for range Intervals {
			m.of(r).endInterval(1)
		}
	}
	visited := func(full bool) []store.NS { return slices.Sorted(maps.Keys(maps.Collect(m.surveyed(mirror, full)))) }
	require.Len(t, visited(false), 3)
	m.rest([]*pb.RangeLoad{{Ns: 0}})
	require.Equal(t, []store.NS{0}, visited(false))
	require.EqualValues(t, 200, m.dormant.bytes)

	m.wrote(mirror.of(2).ranges[0], nil, 1)
	require.Equal(t, []store.NS{0, 2}, visited(false))
	require.EqualValues(t, 100, m.dormant.bytes)

	require.Len(t, visited(true), 3)
	require.Zero(t, m.dormant.bytes)
	require.False(t, m.of(mirror.of(1).ranges[0]).stale(), "its size is kept")
}
