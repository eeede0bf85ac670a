package compaction

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/crypt"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/internal/retry"
)

const (
	// quietTime is how long a blob must be unchanged before it is examined.
	quietTime = 2 * time.Second
	// renewEvery is how often a worker renews its claim, which begins a new round.
	renewEvery = 3 * time.Second
	// coldRounds is how long a blob that is more than half live waits in a busy filesystem: 5 to
	// 20 minutes.
	coldRounds = 300
	// busyRest is how many times the duration of a step the worker rests after it while the
	// filesystem is busy. Otherwise it rests once that time.
	busyRest = 3
)

var errClaimed = errors.New("another worker is compacting the filesystem")

// pass is one worker's run through the backlog of one filesystem.
type pass struct {
	*Worker
	token     uint64 // of the run
	fs        *catalog.Filesystem
	rows      *machine.Client
	encrypted bool
	data      *crypt.Data // nil until something is copied: opening it uses the filesystem's key

	round   uint64    // of the last claim
	claimed time.Time // when that was
	busy    bool      // candidates lost bytes between the last two claims, and space is not short
	rested  time.Time // when the current step began
	skipped error     // why the first blob that could not be read was left for a later pass

	progress bool // a blob was rewritten
}

// claim takes or renews the claim; see [machine.ClaimCompaction] for stalled.
func (p *pass) claim(ctx context.Context, stalled uint64) error {
	s, err := p.rows.ClaimCompaction(ctx, &machine.ClaimCompaction{Worker: p.token, Stalled: stalled})
	if err != nil {
		return err
	}
	if s.Worker != p.token {
		return errClaimed
	}
	p.busy = p.round != 0 && s.Touched >= p.round && !capacity.Of(ctx, p.blobs, p.fs.NS, capacity.Cached).Short
	p.round = s.Round
	p.claimed = time.Now()
	p.rested = time.Now()
	return nil
}

// yield ends a step: it leaves the disks to clients for a while, and keeps the claim.
func (p *pass) yield(ctx context.Context) error {
	rest := time.Since(p.rested)
	if p.busy {
		rest *= busyRest
	}
	retry.Sleep(ctx, min(rest, renewEvery))
	p.rested = time.Now()
	if time.Since(p.claimed) >= renewEvery {
		return p.claim(ctx, 0)
	}
	return ctx.Err()
}

// repeat takes steps until there are no more.
func (p *pass) repeat(ctx context.Context, step func() (more bool, err error)) error {
	for {
		more, err := step()
		if err != nil || !more {
			return err
		}
		if err := p.yield(ctx); err != nil {
			return err
		}
	}
}

func (p *pass) run(ctx context.Context, backlog *machine.Backlog) error {
	if backlog.Sweepable || backlog.Unindexed {
		if more, err := p.prepare(ctx, backlog); err != nil || !more {
			return err
		}
	}
	// Whatever changes from here on has this round or a later one, and is left to the next pass.
	began := p.round
	retry.Sleep(ctx, quietTime)
	if err := p.claim(ctx, 0); err != nil {
		return err
	}
	for _, percent := range []uint8{10, 50, 100} {
		q := &machine.ListCandidates{Percent: percent}
		err := p.repeat(ctx, func() (bool, error) {
			q.Before = began
			if percent == 100 && p.busy {
				q.Before -= min(began, coldRounds)
			}
			page, err := p.rows.Candidates(ctx, q)
			if err != nil {
				return false, err
			}
			q.From = page.Next
			return page.Next != machine.BlobKey{}, p.compact(ctx, page.List, began)
		})
		if err != nil {
			return err
		}
	}
	return p.skipped
}

// prepare removes deleted snapshots and files, completes the blob index, and reports whether
// there are candidates then.
func (p *pass) prepare(ctx context.Context, backlog *machine.Backlog) (candidates bool, err error) {
	if backlog.Sweepable {
		err = p.repeat(ctx, func() (bool, error) {
			r, err := p.rows.Sweep(ctx)
			return r.More, err
		})
	}
	if err == nil && backlog.Unindexed {
		err = p.repeat(ctx, func() (bool, error) {
			s, err := p.rows.IndexBlobs(ctx)
			return !s.Indexed, err
		})
	}
	if err != nil {
		return false, err
	}
	backlog, err = p.rows.Backlog(ctx)
	if err != nil || !backlog.Candidates {
		return false, err
	}
	return true, p.claim(ctx, 0)
}

// compact examines a page of candidates, rewrites those that are worth it, and drops the
// candidates that last changed before a round. Unreadable blobs remain candidates.
func (p *pass) compact(ctx context.Context, page []machine.BlobKey, before uint64) error {
	if len(page) == 0 {
		return nil
	}
	sources, err := p.examine(ctx, page)
	if err != nil {
		return err
	}
	for _, b := range plan(sources) {
		if err := p.rewrite(ctx, b); err != nil {
			return err
		}
		if err := p.yield(ctx); err != nil {
			return err
		}
	}
	for _, s := range sources {
		if s.unreadable != nil {
			p.skipped = cmp.Or(p.skipped, s.unreadable)
			page = slices.DeleteFunc(page, func(k machine.BlobKey) bool { return k == s.From })
		}
	}
	return p.rows.DropCandidates(ctx, &machine.DropCandidates{Before: before, List: page})
}
