package worker

import (
	"time"

	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/placement"
)

// countRate is how many rows of a delete queue are looked at a second, on
// average, to say how long it is.
const countRate = 10_000

// queueCount is how long a delete queue was when it was last counted.
type queueCount struct {
	at               time.Time
	overdue, waiting int
	forReads         int
	forDisks         map[uint32]uint64
	bytes, raw       uint64
}

// countQueue fills in how long the group's delete queue is. A long queue is
// counted rarely.
func (w *Worker) countQueue(g *raftgroup.Group, s *GroupStats) error {
	w.mu.Lock()
	c := w.counts[g.ID()]
	w.mu.Unlock()
	rows := c.overdue + c.waiting
	if time.Since(c.at) >= time.Duration(rows)*time.Second/countRate {
		var err error
		if c, err = w.count(g); err != nil {
			return err
		}
		s.Jobs.Deletes.SetLeft(uint64(c.overdue))
	}
	s.Deletions, s.Waiting, s.WaitingBytes = c.overdue, c.waiting, c.bytes
	s.WaitingRaw = c.raw
	s.ForReads, s.ForDisks = c.forReads, c.forDisks
	w.mu.Lock()
	w.counts[g.ID()] = c
	w.mu.Unlock()
	return nil
}

func (w *Worker) count(g *raftgroup.Group) (c queueCount, err error) {
	snap, err := g.ReadLocal()
	if err != nil {
		return c, err
	}
	defer snap.Close()
	c.at, c.forDisks = time.Now(), map[uint32]uint64{}
	view := w.cfg.Root.View()
	now, due := g.Now().CreatedSeconds(), w.due(g)
	for r, err := range meta.Deletions(snap, ^uint32(0)-1) {
		if err != nil {
			return c, err
		}
		c.bytes += uint64(r.Bytes)
		if pg := view.PG(placement.PGID(r.Blob.PG())); pg != nil && view.Policy(pg.Policy) != nil {
			c.raw += uint64(float64(r.Bytes) * view.Policy(pg.Policy).Overhead())
		}
		if r.Due > due {
			c.waiting++
			if int64(r.Due) <= now {
				c.forReads++
			}
		} else {
			c.overdue++
		}
	}
	disks, err := meta.HeldDisks(snap)
	if err != nil {
		return c, err
	}
	for _, d := range disks {
		for _, err := range meta.Held(snap, d) {
			if err != nil {
				return c, err
			}
			c.overdue++
			c.forDisks[uint32(d)]++
		}
	}
	return c, nil
}
