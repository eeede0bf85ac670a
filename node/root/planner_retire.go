package root

import (
	"context"
	"sync"
	"time"

	pb "github.com/cairn-storage/cairn/proto"
)

const (
	// journalCheckTime bounds a check of the journals. Its result counts for twice as long.
	journalCheckTime = 30 * time.Second
	// journalCheckRest is the pause after a check that has failed.
	journalCheckRest = 5 * time.Second
)

// JournalCheck returns nil if every journal segment with unflushed writes can be read now.
type JournalCheck func(context.Context) error

// journalGuard keeps the planner from retiring a disk that may have the last replica of a journal:
// the volume's next owner would give those writes up. The check runs beside the planner, because it
// waits for other Raft groups.
type journalGuard struct {
	check JournalCheck

	mu      sync.Mutex
	running bool
	next    time.Time            // no check begins before
	passed  map[uint32]time.Time // by disk, when a check began that passed without it
}

// mayRetire reports whether a disk that is gone and has no slots is needed for no journal, or an
// operator has given it up.
func (p *Planner) mayRetire(d *pb.DiskRow) bool {
	if d.Reason == replacedReason || p.journals.check == nil {
		return true
	}
	g := &p.journals
	g.mu.Lock()
	defer g.mu.Unlock()
	if began, ok := g.passed[d.Id]; ok {
		delete(g.passed, d.Id)
		return time.Since(began) < 2*journalCheckTime
	}
	if !g.running && !time.Now().Before(g.next) {
		g.running = true
		p.done.Go(func() { p.checkJournals(d.Id) })
	}
	return false
}

func (p *Planner) checkJournals(disk uint32) {
	ctx, cancel := context.WithTimeout(p.life, journalCheckTime)
	defer cancel()
	g, began := &p.journals, time.Now()
	err := g.check(ctx)
	g.mu.Lock()
	defer g.mu.Unlock()
	g.running = false
	if err != nil {
		g.next = time.Now().Add(journalCheckRest)
		p.log.Debug("a disk is not retired yet", "disk", disk, "why", err)
		return
	}
	g.passed = map[uint32]time.Time{disk: began}
}
