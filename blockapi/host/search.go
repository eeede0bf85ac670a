package host

import (
	"context"
	"fmt"
	"time"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/qos"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

const (
	// askTimeout is how long it may take to say whether it serves a volume.
	askTimeout = 500 * time.Millisecond
	// firstOpening is how long the opening of a volume may take before others may
	// try. Each opening that fails so gives the next one twice the time.
	firstOpening = time.Minute
	// firstPause is the shortest delay between attempts.
	firstPause = 10 * time.Millisecond
)

// reasonBusy marks an owner that is opening or closing the volume.
const reasonBusy = "busy"

// search looks for the owner until there is one, the volume cannot have one, or
// nobody waits any more. An opening that has begun is brought to its end whoever
// waits.
func (p *place) search(t *task) {
	began := time.Now()
	opening := retry.Track(p.host.cfg.Store.Retries(), store.WorkVolumeOpen, "volume "+p.id.String())
	defer opening.Done()
	for pause := newBackoff(); ; {
		s, err := p.look(t)
		opening.NoteSince(began, err)
		p.noteClaim(t, s, err)
		if err != nil && passes(err) && p.host.life.Err() == nil {
			if !p.deserted(t) {
				switch store.ReasonOf(err) {
				case store.ReasonRefused: // this lasts only for deadTime
					pause.LimitNext(deadTime / 4)
				case reasonBusy: // a longer pause would outlast the other process's work by much
					pause.LimitNext(max(time.Since(began)/8, firstPause))
				}
				pause.Wait(p.host.life)
				continue
			}
			err = nil // whoever comes just now searches himself
		}
		p.end(t, s, err)
		return
	}
}

func (p *place) deserted(t *task) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return t.waiting == 0
}

// passes reports whether what failed may succeed a little later.
func passes(err error) bool {
	switch store.KindOf(err) {
	case store.KindUnavailable, store.KindTimeout, store.KindCanceled, store.KindMoved:
		return true
	}
	return isLost(err) || store.ReasonOf(err) == machine.ReasonOwned
}

// look asks the volume's row who owns it, and that process whether it does. What
// nobody owns, or nobody who answers, is opened here.
func (p *place) look(t *task) (*site, error) {
	ctx := p.host.life
	row, err := p.host.rows.Volume(ctx, p.id.Family, p.id.Branch)
	if err != nil {
		return nil, err
	}
	v := &row.Volume
	if v.Owner == "" || v.Owner == p.host.self {
		return p.open(ctx, t, row, false)
	}
	st, err := p.ask(v.Owner)
	switch {
	case err == nil && st.Busy:
		p.silence.end()
		return nil, &store.Error{Op: "find owner", Kind: store.KindUnavailable, Reason: reasonBusy, Err: fmt.Errorf("%s is opening or closing it", v.Owner)}
	case v.Epoch <= p.retired.Load(): // whether its owner responds or not
		return p.takeOver(ctx, t, v, false)
	case err == nil && st.Epoch == v.Epoch:
		p.silence.end()
		s := p.serveFrom(v.Owner, st)
		s.reverted = v.Reverted
		return s, nil
	case err != nil && store.ReasonOf(err) != store.ReasonGone && !p.silentTooLong(v.Owner, err):
		return nil, err
	}
	return p.takeOver(ctx, t, v, err != nil && store.ReasonOf(err) != store.ReasonGone)
}

// takeOver opens a volume whose owner does not serve it. If somebody else was
// quicker, he is the one to ask.
func (p *place) takeOver(ctx context.Context, t *task, seen *machine.Volume, silent bool) (*site, error) {
	row, err := p.host.rows.Volume(ctx, p.id.Family, p.id.Branch)
	if err != nil {
		return nil, err
	}
	if row.Volume.Epoch != seen.Epoch || row.Volume.Owner != seen.Owner {
		return nil, store.Errorf(store.KindUnavailable, "take volume over", "%s was quicker", row.Volume.Owner)
	}
	p.host.log.Warn("taking a volume over", "volume", p.id, "from", seen.Owner, "silent", silent)
	s, err := p.open(ctx, t, row, true)
	if silent && !store.NoQuorum(err) { // without a quorum nothing was taken, and reads wait for each attempt
		p.silence.acted()
	}
	return s, err
}

// open makes this process the owner of a volume whose row was just read.
func (p *place) open(ctx context.Context, t *task, row *machine.Takeover, force bool) (*site, error) {
	p.mu.Lock()
	t.busy = true
	limit := max(p.mu.openFor, firstOpening)
	p.mu.Unlock()
	opening, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	// Until the journal is recovered, this process is the owner on record but does not report it.
	p.host.setAbandoned(p.id, row.Volume.Epoch+1, len(row.Segments) > 0)
	v, err := p.host.open(opening, p.id, force)
	if err != nil {
		p.mu.Lock()
		defer p.mu.Unlock()
		t.busy = false
		if opening.Err() != nil {
			p.mu.openFor = 2 * limit
		}
		return nil, err
	}
	p.host.setAbandoned(p.id, 0, false)
	info := v.Info()
	if row.Volume.Owner != "" || len(row.Segments) > 0 || info.Epoch != row.Volume.Epoch+1 {
		outliveReads()
	}
	s := &site{own: newOwned(v, p.limiter(&info.Spec)), reverted: info.Reverted}
	p.grow(v.Size())
	p.host.running.Go(func() { p.guard(s) })
	return s, nil
}

// limiter returns what holds the volume to its performance, with the credits that it
// had wherever it was served before.
func (p *place) limiter(s *machine.Spec) *qos.Limiter {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.mu.openFor = 0
	if p.mu.limit == nil {
		p.mu.limit = qos.New(s)
		p.mu.limit.SetBalance(p.mu.balance)
	}
	p.mu.limit.Set(s)
	return p.mu.limit
}

// newBackoff grows from a few milliseconds to a second. Its jitter keeps processes
// that lost the same owner from going on in step.
func newBackoff() retry.Backoff { return retry.Jittered(firstPause, time.Second, 0.5) }
