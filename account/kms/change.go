package kms

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"
	"uuid"

	"github.com/cairn-storage/cairn/store"
)

// The time between [Service.Delete] and the end of a key's material.
const (
	MinWindow = 7 * day
	MaxWindow = 30 * day
)

const day = 24 * time.Hour

// Disable makes a key useless until it is enabled: nothing is sealed under it, and data
// keys that are not in use already cannot be had.
func (s *Service) Disable(ctx context.Context, id string) (Key, error) {
	return s.turn(ctx, id, Disabled)
}

// Enable makes a key that is disabled usable again.
func (s *Service) Enable(ctx context.Context, id string) (Key, error) {
	return s.turn(ctx, id, Enabled)
}

func (s *Service) turn(ctx context.Context, id string, to State) (Key, error) {
	return s.change(ctx, id, func(e *entry) error {
		if e.State == Deleting {
			return e.unusable()
		}
		e.State = to
		return nil
	})
}

// Delete disables a key and has [Service.Tidy] delete it when the window has passed.
// All that was sealed under it is lost then.
func (s *Service) Delete(ctx context.Context, id string, window time.Duration) (Key, error) {
	if window < MinWindow || window > MaxWindow {
		return Key{}, &store.Error{Op: "delete key", Kind: store.KindInvalid, Resource: id, Hint: "the waiting period must be 7 to 30 days"}
	}
	now, err := s.clock(ctx)
	if err != nil {
		return Key{}, err
	}
	return s.change(ctx, id, func(e *entry) error {
		if e.State == Deleting {
			return e.unusable()
		}
		e.State, e.Deletion = Deleting, now+store.Time(window.Milliseconds())
		return nil
	})
}

// RemoveOwner calls remove, which removes an account, and then schedules the deletion of that
// account's default keys. A key that it has made may serve other accounts, so it must be pending
// deletion already: [store.KindNotEmpty]. Who dies in between leaves default keys that nobody may use.
func (s *Service) RemoveOwner(ctx context.Context, owner string, remove func() error) error {
	keys, err := s.Keys(ctx, owner)
	if err != nil {
		return err
	}
	keys = slices.DeleteFunc(keys, func(k Key) bool { return k.Owner != owner || k.State == Deleting })
	if i := slices.IndexFunc(keys, func(k Key) bool { return k.DefaultOf == "" }); i >= 0 {
		return &store.Error{
			Op: "remove account", Kind: store.KindNotEmpty, Resource: "key " + keys[i].ID,
			Hint: "schedule the deletion of the account's keys first, with `cairn key delete`",
		}
	}
	if err := remove(); err != nil {
		return err
	}
	for _, k := range keys {
		_, failed := s.Delete(ctx, k.ID, MaxWindow)
		err = errors.Join(err, failed)
	}
	return err
}

// CancelDeletion ends a deletion whose time has not come or that is held, and leaves the key disabled.
func (s *Service) CancelDeletion(ctx context.Context, id string) (Key, error) {
	return s.change(ctx, id, func(e *entry) error {
		if e.State != Deleting {
			return &store.Error{Op: "keep key", Kind: store.KindDenied, Reason: ReasonKeyState, Resource: id, Err: errors.New("it is not pending deletion")}
		}
		now, err := s.clock(ctx)
		if err == nil && now >= e.Deletion && s.mayDestroy(ctx) == nil { // Tidy may have begun
			return noKey(id)
		}
		e.State, e.Deletion = Disabled, 0
		return err
	})
}

// Tidy deletes and rotates the keys whose time has come. It goes on behind what fails.
func (s *Service) Tidy(ctx context.Context) error {
	var errs []error
	var now store.Time // the registry's, once it is needed
	deleted := map[string]bool{}
	mayDestroy := sync.OnceValue(func() error { return s.mayDestroy(ctx) })
	err := s.each(ctx, store.NameKey, "", "", func(n store.Name) error {
		e, err := s.decode(n)
		if err == nil && e.State == Deleting && now == 0 {
			now, err = s.clock(ctx)
		}
		switch {
		case err != nil:
		case e.State == Deleted:
			deleted[n.Name] = true
		case e.State == Deleting && now >= e.Deletion && mayDestroy() != nil:
			err = fmt.Errorf("the deletion of key %s waits: %w", e.ID, mayDestroy())
		case e.State == Deleting && now >= e.Deletion:
			err = s.purge(ctx, n)
			deleted[n.Name] = err == nil
		case s.rotationDue(&e.Key):
			err = s.rotateIfDue(ctx, e.ID)
		}
		errs = append(errs, err)
		return nil
	})
	return errors.Join(append(errs, err, s.dropAliases(ctx, deleted))...)
}

func (s *Service) mayDestroy(ctx context.Context) error {
	if s.MayDestroy == nil {
		return nil
	}
	return s.MayDestroy(ctx)
}

// purge ends a key's material, unless the deletion was canceled since n was read.
func (s *Service) purge(ctx context.Context, n store.Name) error {
	n.Attrs = (&entry{Key: Key{State: Deleted}}).encode()
	_, err := s.names.UpdateName(ctx, n)
	s.entries.Delete(n.Name)
	return err
}

// dropAliases removes the aliases of deleted keys. They go last, so that a key that is kept has them.
func (s *Service) dropAliases(ctx context.Context, deleted map[string]bool) error {
	if len(deleted) == 0 {
		return nil
	}
	return s.each(ctx, store.NameKeyAlias, "", "", func(a store.Name) error {
		if !deleted[a.Owner] {
			return nil
		}
		return s.names.DeleteName(ctx, store.NameKeyAlias, a.Name, a.Gen)
	})
}

// clock returns the registry's time, which it tells of new names. Deletions go by it: a process
// whose own clock is wrong must not end a key before its day. Who dies here leaves a name
// that nobody looks up.
func (s *Service) clock(ctx context.Context) (store.Time, error) {
	n, err := s.names.CreateName(ctx, store.Name{Kind: store.NameKeyAlias, Name: "now/" + uuid.New().String()})
	if err != nil {
		return 0, err
	}
	return n.Created, s.names.DeleteName(ctx, store.NameKeyAlias, n.Name, n.Gen)
}

// edit changes the settings of a key that is not going to be deleted.
func (s *Service) edit(ctx context.Context, id string, f func(*Key) error) error {
	_, err := s.change(ctx, id, func(e *entry) error {
		if e.State == Deleting {
			return e.unusable()
		}
		return f(&e.Key)
	})
	return err
}

// change makes a change of a key that exists. If another comes first, f sees that.
func (s *Service) change(ctx context.Context, id string, f func(*entry) error) (Key, error) {
	for {
		n, err := s.names.ReadName(ctx, store.NameKey, id)
		if err != nil {
			return Key{}, err
		}
		e, err := s.decode(n)
		if err == nil && e.State == Deleted {
			err = noKey(id)
		}
		if err == nil {
			err = f(e)
		}
		if err != nil {
			return Key{}, err
		}
		n.Attrs = e.encode()
		if _, err = s.names.UpdateName(ctx, n); !store.Is(err, store.KindConflict) {
			return e.Key, err
		}
	}
}
