package kms

import (
	"context"
	"errors"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// The days between rotations that a key makes by itself.
const (
	MinRotationDays     = 90
	DefaultRotationDays = 365
	MaxRotationDays     = 2560
)

// maxOnDemand is how often a key may be rotated by [Service.Rotate], as at AWS.
const maxOnDemand = 25

// Rotation tells of a version of a key's material but the first.
type Rotation struct {
	At        store.Time `json:",omitempty"` // 0 if it is from before that was recorded
	Automatic bool       `json:"Auto,omitempty"`
}

// Rotate gives a key new material, which is used from now on. What it sealed before
// stays readable.
func (s *Service) Rotate(ctx context.Context, id string) (Key, error) {
	return s.change(ctx, id, func(e *entry) error {
		asked := 0
		for _, r := range e.Rotations {
			if !r.Automatic && r.At != 0 {
				asked++
			}
		}
		if asked >= maxOnDemand {
			return store.Errorf(store.KindTooLarge, "rotate key", "%s was already rotated on demand %d times; enable automatic rotation, or create another key", id, asked)
		}
		return s.rotate(ctx, e, false)
	})
}

func (s *Service) rotate(ctx context.Context, e *entry, automatic bool) error {
	if e.State != Enabled {
		return e.unusable()
	}
	if len(e.Versions) >= maxVersions {
		return store.Errorf(store.KindTooLarge, "rotate key", "%s already has %d versions; create another key", e.ID, maxVersions)
	}
	e.Rotations = append(e.Rotations, Rotation{store.TimeOf(s.now()), automatic})
	e.numberNext(s.Generation.Of(e.gen))
	return s.reseal(ctx, e, 1)
}

// RotateEvery has [Service.Tidy] rotate an enabled key after so many days, again and again;
// with 0, never. To say the same again does not put the next rotation off.
func (s *Service) RotateEvery(ctx context.Context, id string, days int) error {
	if days != 0 && (days < MinRotationDays || days > MaxRotationDays) {
		return store.Errorf(store.KindInvalid, "rotate key", "the period must be %d to %d days", MinRotationDays, MaxRotationDays)
	}
	return s.edit(ctx, id, func(k *Key) error {
		if k.State != Enabled {
			return k.unusable()
		}
		if k.RotationDays != days {
			s.schedule(k, days)
		}
		return nil
	})
}

func (s *Service) schedule(k *Key, days int) {
	if k.RotationDays, k.NextRotation = days, 0; days != 0 {
		k.NextRotation = store.TimeOf(s.now().Add(time.Duration(days) * day))
	}
}

// rotationDue goes by this process's clock: a rotation that comes early loses nothing.
func (s *Service) rotationDue(k *Key) bool {
	return k.State == Enabled && k.RotationDays != 0 && store.TimeOf(s.now()) >= k.NextRotation
}

func (s *Service) rotateIfDue(ctx context.Context, id string) error {
	errDone := errors.New("another process was faster")
	_, err := s.change(ctx, id, func(e *entry) error {
		if !s.rotationDue(&e.Key) {
			return errDone
		}
		s.schedule(&e.Key, e.RotationDays)
		return s.rotate(ctx, e, true)
	})
	if errors.Is(err, errDone) {
		return nil
	}
	return err
}
