package control

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/store"
)

// Schedule has snapshots taken of all volumes that bear a tag, and old ones of its
// own deleted. A new schedule or tag takes effect within five minutes.
type Schedule struct {
	Name  string        `json:"name"` // as a volume's may be
	Tag   machine.Tag   `json:"tag"`
	Every time.Duration `json:"every"` // an hour or more
	// Keep is how many snapshots each volume has of the schedule; KeepFor is for how
	// long they are kept. One of them is 0. The newest one always stays.
	Keep    int           `json:"keep,omitempty"`
	KeepFor time.Duration `json:"keep_for,omitempty"`
}

const (
	schedulePrefix = "schedule/"
	// scheduledTag is on the snapshots of a schedule and names it.
	scheduledTag = "cairn:schedule"
)

func (x *Schedule) check() error {
	if err := catalog.CheckName(x.Name); err != nil {
		return err
	}
	if x.Tag.Key == "" || x.Every < time.Hour || x.Keep < 0 || x.KeepFor < 0 || (x.Keep > 0) == (x.KeepFor > 0) {
		return &store.Error{Op: "create schedule", Kind: store.KindInvalid, Resource: x.Name, Hint: "specify a tag, an interval of at least one hour, and how many snapshots to keep or for how long"}
	}
	return nil
}

// AddSchedule makes a schedule. Error: [store.KindExists].
func (s *Service) AddSchedule(ctx context.Context, x *Schedule) error {
	if err := x.check(); err != nil {
		return err
	}
	return s.addRule(ctx, schedulePrefix+x.Name, x)
}

// Schedules lists the schedules by name.
func (s *Service) Schedules(ctx context.Context) ([]*Schedule, error) {
	return rules[Schedule](ctx, s, schedulePrefix)
}

// RemoveSchedule ends a schedule. Its snapshots stay.
func (s *Service) RemoveSchedule(ctx context.Context, name string) error {
	return s.removeRule(ctx, schedulePrefix+name)
}

// keepSchedules does what the schedules want done by now in a family.
func (s *Service) keepSchedules(ctx context.Context, ns store.NS) (schedule.Next, error) {
	all, err := s.Schedules(ctx)
	if err != nil || len(all) == 0 {
		return schedule.Idle, err
	}
	type owner struct {
		schedule string
		volume   machine.Branch
	}
	taken := make(map[owner][]*Snapshot) // oldest first
	err = s.eachSnapshot(ctx, ns, 0, func(snap *Snapshot) error {
		// Whoever may use a snapshot makes copies of it, with any tags: none is the schedule's.
		if name := valueOf(snap.Tags, scheduledTag); name != "" && snap.Source == 0 && snap.State != machine.SnapshotRecoverable {
			of := owner{name, snap.Branch}
			taken[of] = append(taken[of], snap)
		}
		return nil
	})
	switch {
	case store.Is(err, store.KindNotFound): // the family is gone
		return schedule.Idle, nil
	case err != nil:
		return schedule.Idle, err
	}
	d := &deadlines{now: s.now()}
	var errs []error
	err = s.eachVolume(ctx, ns, 0, func(v *Volume) error {
		for _, x := range all {
			if v.State == machine.VolumeActive && slices.Contains(v.Tags, x.Tag) {
				errs = append(errs, s.follow(ctx, d, x, v, taken[owner{x.Name, v.Branch}]))
			}
		}
		return nil
	})
	return d.next, errors.Join(append(errs, err)...)
}

// follow takes a volume's next snapshot if it is time, and then deletes those that
// the schedule does not keep. The token lets one of two processes take it.
func (s *Service) follow(ctx context.Context, d *deadlines, x *Schedule, v *Volume, have []*Snapshot) error {
	older := func(snap *Snapshot, age time.Duration) bool {
		return d.due(snap.Started+store.Time(age.Milliseconds()), "schedule "+x.Name)
	}
	if n := len(have); n == 0 || older(have[n-1], x.Every) {
		d.recheck("schedule " + x.Name)
		token := fmt.Sprintf("%s%s/%d", schedulePrefix, x.Name, d.now.UnixNano()/int64(x.Every))
		snap, err := s.TakeSnapshot(ctx, Operator, v.ID, token, machine.SnapshotAttributes{
			Description: "schedule " + x.Name, Tags: []machine.Tag{{Key: scheduledTag, Value: x.Name}},
		})
		if err != nil {
			return err
		}
		if n == 0 || snap.ID != have[n-1].ID { // else the family's clock is behind, and it is the last one again
			have = append(have, snap)
		}
	}
	var errs []error
	for i, snap := range have[:len(have)-1] {
		if x.Keep > 0 && len(have)-i > x.Keep || x.KeepFor > 0 && older(snap, x.KeepFor) {
			errs = append(errs, s.DeleteSnapshot(ctx, Operator, snap.ID, 0))
		}
	}
	return errors.Join(errs...)
}

func valueOf(tags []machine.Tag, key string) string {
	for _, t := range tags {
		if t.Key == key {
			return t.Value
		}
	}
	return ""
}
