package raftgroup

import (
	"bytes"
	"fmt"

	"github.com/cockroachdb/pebble/v2"
)

// maxScanned is how many bytes of rows [Group.Sample] reads. It estimates the rest from the tables.
const maxScanned = 4 << 20

// Sample is a row's key, and the number of bytes from it to the next sample.
type Sample struct {
	Key   []byte
	Bytes int64
}

// Sample describes where the bytes of the rows with lower ≤ key < upper lie, at a bounded cost. The
// samples are in no order. Those from tables count compressed bytes, and their rows may be gone.
func (g *Group) Sample(snap *Snapshot, lower, upper []byte) (samples []Sample, err error) {
	it, err := snap.iter(lower, upper)
	if err != nil {
		return nil, err
	}
	defer it.Close()
	for scanned := int64(0); it.Next(); {
		if scanned > maxScanned {
			rest, err := g.sampleTables(rowKey(g.id, it.Key()), rowKey(g.id, upper))
			return append(samples, rest...), err
		}
		if n := len(samples); n == 0 || samples[n-1].Bytes > scanned/64 {
			samples = append(samples, Sample{Key: bytes.Clone(it.Key())})
		}
		size := int64(len(it.Key()) + len(it.Value()))
		samples[len(samples)-1].Bytes += size
		scanned += size
	}
	return samples, it.Close()
}

func (g *Group) sampleTables(lower, upper []byte) (samples []Sample, err error) {
	levels, err := g.h.db.SSTables(pebble.WithKeyRangeFilter(lower, upper))
	if err != nil {
		return nil, fmt.Errorf("list tables: %w", err)
	}
	total, err := g.h.db.EstimateDiskUsage(lower, upper)
	if err != nil {
		return nil, fmt.Errorf("estimate the size of rows: %w", err)
	}
	rest := int64(total)
	for _, level := range levels {
		for _, t := range level {
			if first := t.Smallest.UserKey; bytes.Compare(first, lower) >= 0 && bytes.Compare(t.Largest.UserKey, upper) < 0 {
				samples = append(samples, Sample{bytes.Clone(first[prefixLen:]), int64(t.Size)})
				rest -= int64(t.Size)
			}
		}
	}
	return append(samples, Sample{lower[prefixLen:], max(rest, 0)}), nil
}
