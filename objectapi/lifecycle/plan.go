package lifecycle

import (
	"time"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/calendar"
	"github.com/cairn-storage/cairn/objectapi/class"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/tiering"
	"github.com/cairn-storage/cairn/store"
)

// place is where a noncurrent version stands among those of its key.
type place struct {
	Since store.Time `json:"since,omitempty"` // when its successor was made
	Newer int        `json:"newer,omitempty"` // how many noncurrent ones are newer, and stay
}

// planner has the settings of a bucket by which its versions age.
type planner struct {
	*Config
	tierings   []bucket.Entry[tiering.Config]
	tiered     bool // the bucket may have objects in INTELLIGENT_TIERING
	versioning machine.Versioning
	day        calendar.Day
}

func newPlanner(b *bucket.Bucket, day calendar.Day) (p *planner, err error) {
	p = &planner{day: day}
	if p.Config, err = Setting.Of(b); err != nil {
		return nil, err
	}
	if p.Config == nil {
		p.Config = &Config{}
	}
	if p.tierings, err = tiering.Setting.Of(b); err != nil {
		return nil, err
	}
	m, err := marksOf(b)
	if err != nil {
		return nil, err
	}
	rules, err := b.Rules()
	p.tiered, p.versioning = m.Tiered || len(p.tierings) > 0, rules.Versioning
	return p, err
}

// plan returns the actions that are due at now for consecutive versions of a listing, which must
// not end with a current marker that has versions behind it. at is the place of the first one,
// and becomes that of the one behind the last.
func (p *planner) plan(versions []machine.Version, at *place, now time.Time) (due []Action, err error) {
	for i := range versions {
		v := &versions[i]
		var a Action
		if v.Latest && v.Marker {
			a = p.planMarker(v, i+1 == len(versions) || versions[i+1].Key != v.Key, now)
		} else if a, err = p.planVersion(v, *at, now); err != nil {
			return nil, err
		}
		if a.Kind != "" {
			a.Key, a.ID, a.Bytes, a.version = v.Key, v.ID().String(), v.Size, v
			due = append(due, a)
		}
		switch at.Since = v.Modified; {
		case v.Latest:
			at.Newer = 0
		case a.Kind != KindExpire:
			at.Newer++
		}
	}
	return due, nil
}

// planMarker plans for a marker that is current.
func (p *planner) planMarker(v *machine.Version, alone bool, now time.Time) Action {
	if !alone || replicating(v) {
		return Action{}
	}
	for r := range p.selecting(v) {
		if e := r.Expiration; e != nil && e.Markers != nil && *e.Markers {
			return Action{Kind: KindRemoveMarker, Rule: r.ID}
		}
	}
	if d := p.Expiry(v.Key, &v.Record, p.day); d.Reached(now) {
		return Action{Kind: KindRemoveMarker, Rule: d.Rule}
	}
	return Action{}
}

// planVersion plans for any other version. Deletion for good comes before a transition, and that
// before a marker.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/lifecycle-conflicts.html
func (p *planner) planVersion(v *machine.Version, at place, now time.Time) (Action, error) {
	if replicating(v) {
		return Action{}, nil
	}
	expiry := p.expiration(v, at, now)
	if expiry.Kind == KindExpire || v.Marker {
		return expiry, nil
	}
	state, err := tiering.Parse(v.Tiering)
	if err != nil {
		return Action{}, err
	}
	if a := p.transition(v, state, at, now); a.Kind != "" {
		return a, nil
	}
	if expiry.Kind != "" || !tiering.Monitored(&v.Record) {
		return expiry, nil
	}
	// The data need not be where its tier has it: after a restore, or a move that a read overtook.
	t := state.Wanted(v.Key, &v.Record, p.tierings, now, p.day)
	if t != state.Tier || v.Class != placement(t.Like()) || v.Stay.Moved != 0 {
		return Action{Kind: KindTier, To: t.String(), tier: t}, nil
	}
	return Action{}, nil
}

func replicating(v *machine.Version) bool { return v.Replication == machine.Pending }

func (p *planner) expiration(v *machine.Version, at place, now time.Time) (a Action) {
	if v.Latest {
		d := p.Expiry(v.Key, &v.Record, p.day)
		switch {
		case !d.Reached(now):
			return Action{}
		case p.versioning == machine.Enabled, p.versioning == machine.Suspended && v.Versioned:
			return Action{Kind: KindAddMarker, Rule: d.Rule}
		}
		a = Action{Kind: KindExpire, Rule: d.Rule}
	} else {
		for r := range p.selecting(v) {
			if e := r.NoncurrentExpiration; e != nil && e.reached(at, now, p.day) {
				a = Action{Kind: KindExpire, Rule: r.ID, newer: 1 + e.keep()}
				break
			}
		}
	}
	if v.Locked(store.TimeOf(now)) {
		return Action{}
	}
	return a
}

// transition returns the one that leads furthest of those that are due.
func (p *planner) transition(v *machine.Version, state tiering.State, at place, now time.Time) (a Action) {
	consider := func(r *Rule, to string) {
		if depth(to) > depth(a.To) && canMove(v, state, to) && (r.conditions().bySize() || p.largeEnough(v.Size, to)) {
			a = Action{Kind: KindTransition, To: to, Rule: r.ID}
		}
	}
	for r := range p.selecting(v) {
		for _, t := range r.Transitions {
			if v.Latest && !now.Before(t.at(v.Modified.Std(), p.day)) {
				consider(r, t.StorageClass)
			}
		}
		for _, t := range r.NoncurrentTransitions {
			if !v.Latest && t.reached(at, now, p.day) {
				consider(r, t.StorageClass)
			}
		}
	}
	return a
}

func (c *Config) largeEnough(size int64, to string) bool {
	return size >= smallObject || c.MinimumSize == VariesByClass && (to == class.Glacier || to == class.DeepArchive)
}
