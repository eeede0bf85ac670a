package scrub

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/journal/holder"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

const (
	// firstJournalPass is how long after the start a journal is first verified. Opening it
	// does not read the bodies of older records.
	firstJournalPass = time.Minute
	// journalRate is how many bytes a second a paced pass reads. Records are short-lived,
	// so a pass is not spread over the interval.
	journalRate = 16 << 20
	// repairRetry is how often damage that is left is tried again.
	repairRetry = 5 * time.Second
)

// journalScrub verifies and repairs the journal of one disk. It stores nothing: the pass
// after a restart finds again what was not repaired.
type journalScrub struct {
	cfg  Config
	disk placement.DiskID
	wake alarm

	// harmless is damage that has no good copy and that nobody needs. It is not reported
	// again while its segment lasts. Owned by run.
	harmless map[holder.Range]bool

	mu          sync.Mutex
	requested   bool // a pass at full speed, which has not begun
	running     bool
	fullSpeed   bool
	done, total int64
	completed   time.Time
	err         error // of the last pass
	found       uint32
	foundAt     time.Time
	last        string
	open        []*journalDamage // not repaired yet
}

// journalDamage is a damaged range and the outcome of the last attempt to repair it.
type journalDamage struct {
	holder.Range
	err  error  // nil before the first attempt
	lost string // the volume, if it needs the records and no good copy exists
}

func newJournalScrub(cfg Config, disk placement.DiskID) *journalScrub {
	return &journalScrub{cfg: cfg, disk: disk, wake: make(alarm, 1)}
}

func (j *journalScrub) run(ctx context.Context) {
	next := time.Now().Add(min(firstJournalPass, j.cfg.Interval))
	task := j.cfg.track("journal-scrub", j.disk)
	defer task.Done()
	for wait := time.Until(next); retry.SleepOrWake(ctx, wait, j.wake) == nil; {
		if j.begin(!time.Now().Before(next)) {
			next = time.Now().Add(j.cfg.Interval)
			err := j.pass(ctx)
			task.Note(err)
			if err != nil {
				next = time.Now().Add(retryAfter)
			}
		}
		left := j.repairAll(ctx)
		wait = time.Until(next)
		if left {
			wait = min(wait, repairRetry)
		}
	}
}

// begin reports whether a pass is to run now.
func (j *journalScrub) begin(due bool) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.running, j.requested = due || j.requested, false
	if j.running {
		j.done = 0
	}
	return j.running
}

// pass verifies every record once.
func (j *journalScrub) pass(ctx context.Context) (err error) {
	defer func() {
		j.mu.Lock()
		defer j.mu.Unlock()
		j.running = false
		j.fullSpeed = j.fullSpeed && j.requested
		j.err = err
		if err == nil {
			j.completed, j.total = time.Now(), j.done
		}
	}()
	h, ok := j.cfg.Journals.Holder(j.disk)
	if !ok {
		return nil // health reports a journal that is not open
	}
	j.mu.Lock()
	j.total = h.Stats().Live
	j.mu.Unlock()
	harmless := map[holder.Range]bool{}
	var owed int64 // bytes since the last sleep
	err = h.Scrub(ctx, func(n int64) {
		j.mu.Lock()
		j.done += n
		paced := !j.fullSpeed
		j.mu.Unlock()
		owed += n
		if owed >= journalRate/8 {
			if paced {
				retry.Sleep(ctx, time.Duration(owed)*time.Second/journalRate)
			}
			owed = 0
		}
	}, func(r holder.Range, cause error) {
		if j.harmless[r] {
			harmless[r] = true
		} else {
			j.note(r, cause)
		}
	})
	j.harmless = harmless
	return err
}

// note records damage, unless it is known.
func (j *journalScrub) note(r holder.Range, cause error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if slices.ContainsFunc(j.open, func(d *journalDamage) bool { return d.Range == r }) {
		return
	}
	j.open = append(j.open, &journalDamage{Range: r})
	j.found, j.foundAt, j.last = j.found+1, time.Now(), cause.Error()
	j.cfg.Logger.Error("damage found", "disk", j.disk, "journal", r.Log, "segment", r.Segment, "from", r.From, "to", r.To-1, "err", cause)
}

// repairAll makes one attempt for each damaged range, and reports whether any is left.
func (j *journalScrub) repairAll(ctx context.Context) (left bool) {
	j.mu.Lock()
	open := slices.Clone(j.open)
	j.mu.Unlock()
	silent := map[uint32]error{}
	for _, d := range open {
		lost, err := j.repair(ctx, d.Range, silent)
		j.mu.Lock()
		d.err, d.lost = err, lost
		if err == nil {
			j.open = slices.DeleteFunc(j.open, func(o *journalDamage) bool { return o == d })
		}
		j.mu.Unlock()
		left = left || err != nil
	}
	return left
}

func (j *journalScrub) setSpeed(full bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.fullSpeed, j.requested = full, j.requested || full
	j.wake.ring()
}

func (j *journalScrub) report() *pb.JournalScrubReport {
	if _, ok := j.cfg.Journals.Holder(j.disk); !ok {
		return nil
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	r := &pb.JournalScrubReport{
		Running: j.running || j.requested, FullSpeed: j.fullSpeed, Done: uint64(j.done), Total: uint64(j.total),
		CompletedMs: millis(j.completed), Error: text(j.err),
		Found: j.found, FoundMs: millis(j.foundAt), Last: j.last, Damaged: uint32(len(j.open)),
	}
	for _, d := range j.open {
		if d.err != nil {
			r.Unrepaired, r.Why = r.Unrepaired+1, d.err.Error()
		}
		if d.lost != "" && len(r.Lost) < reportedFindings && !slices.Contains(r.Lost, d.lost) {
			r.Lost = append(r.Lost, d.lost)
		}
	}
	return r
}
