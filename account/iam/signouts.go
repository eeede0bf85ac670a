package iam

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/store"
)

const (
	// maxSignOuts bounds the sessions that one row lists, so that no user can fill the registry.
	maxSignOuts = 256
	// signOutReadTime is how long a check waits for the root Raft group.
	signOutReadTime = 250 * time.Millisecond
	// signOutGrace keeps an entry after its session has expired, for nodes whose clocks are behind.
	signOutGrace = time.Hour
)

// Login is one session of the console. All have the same lifetime.
type Login struct {
	ID      string
	Expires time.Time
}

// signOuts is the attributes of a [store.NameSignOuts]: the ended logins of one user, role or root.
// Its owner is the account's canonical ID.
type signOuts struct {
	Ended map[string]time.Time `json:",omitempty"` // when each would have expired, by ID
	// Floor ends all logins that expire at or before it. It stands for the entries that did not fit.
	Floor time.Time `json:",omitzero"`
}

func (o *signOuts) has(l Login) bool {
	_, listed := o.Ended[l.ID]
	return listed || !l.Expires.After(o.Floor)
}

// merged returns the sign-outs of both that still matter, within the size limit.
func (o signOuts) merged(other signOuts, now time.Time) signOuts {
	all := signOuts{Ended: map[string]time.Time{}, Floor: o.Floor}
	if other.Floor.After(all.Floor) {
		all.Floor = other.Floor
	}
	maps.Copy(all.Ended, o.Ended)
	maps.Copy(all.Ended, other.Ended)
	if excess := len(all.Ended) - maxSignOuts; excess > 0 {
		last := slices.SortedFunc(maps.Values(all.Ended), time.Time.Compare)[excess-1]
		if last.After(all.Floor) {
			all.Floor = last
		}
	}
	cutoff := now.Add(-signOutGrace)
	maps.DeleteFunc(all.Ended, func(_ string, expires time.Time) bool {
		return expires.Before(cutoff) || !expires.After(all.Floor)
	})
	if all.Floor.Before(cutoff) {
		all.Floor = time.Time{}
	}
	return all
}

// signOutRow identifies a row.
type signOutRow struct{ owner, name string }

func signOutRowOf(who *Identity) signOutRow {
	return signOutRow{who.CanonicalID, who.AccountID() + "/" + cmp.Or(who.Reference().ID, "root")}
}

// unsavedSignOuts are those that this process has not stored yet.
type unsavedSignOuts struct {
	mu   sync.Mutex
	rows map[signOutRow]*signOuts // replaced, never changed
	path string                   // see [Service.KeepSignOutsIn]
}

func (u *unsavedSignOuts) get(row signOutRow) *signOuts {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.rows[row]
}

func (u *unsavedSignOuts) list() []signOutRow {
	u.mu.Lock()
	defer u.mu.Unlock()
	return slices.Collect(maps.Keys(u.rows))
}

func (u *unsavedSignOuts) add(row signOutRow, l Login, now time.Time) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.rows == nil {
		u.rows = map[signOutRow]*signOuts{}
	}
	before := cmp.Or(u.rows[row], &signOuts{})
	u.rows[row] = new(before.merged(signOuts{Ended: map[string]time.Time{l.ID: l.Expires}}, now))
}

// forget drops a row, unless it has changed since it was saved.
func (u *unsavedSignOuts) forget(row signOutRow, saved *signOuts) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.rows[row] == saved {
		delete(u.rows, row)
	}
}

// SignOut ends a login of who. If it returns nil, that is durable and holds on all nodes. After an
// error it holds in this process, also across a restart, and [Service.SaveSignOuts] stores it later.
func (s *Service) SignOut(ctx context.Context, who *Identity, l Login, now time.Time) error {
	row := signOutRowOf(who)
	s.signOuts.add(row, l, now)
	err := s.saveSignOuts(ctx, row, now)
	if err == nil {
		s.pruneSignOuts(ctx, row.owner, now)
		return nil
	}
	return errors.Join(err, s.signOuts.keep())
}

// SaveSignOuts stores the sign-outs for which [Service.SignOut] failed. Without any it does no I/O.
func (s *Service) SaveSignOuts(ctx context.Context, now time.Time) error {
	rows := s.signOuts.list()
	if len(rows) == 0 {
		return nil
	}
	for _, row := range rows {
		if err := s.saveSignOuts(ctx, row, now); err != nil {
			return err
		}
	}
	return s.signOuts.keep()
}

func (s *Service) saveSignOuts(ctx context.Context, row signOutRow, now time.Time) error {
	unsaved := s.signOuts.get(row)
	if unsaved == nil { // a concurrent call has stored them
		return nil
	}
	for {
		err := s.storeSignOuts(ctx, row, *unsaved, now)
		if err == nil {
			s.signOuts.forget(row, unsaved)
			return nil
		}
		if raced := store.Is(err, store.KindConflict) || store.Is(err, store.KindExists); !raced || ctx.Err() != nil {
			return err
		}
	}
}

// storeSignOuts adds to a row, unless somebody else changes it meanwhile.
func (s *Service) storeSignOuts(ctx context.Context, row signOutRow, more signOuts, now time.Time) error {
	var stored signOuts
	n, err := s.names.ReadName(ctx, store.NameSignOuts, row.name)
	if store.Is(err, store.KindNotFound) {
		_, err = s.names.CreateName(ctx, store.Name{Kind: store.NameSignOuts, Name: row.name, Owner: row.owner, Attrs: Encode(more)})
		return err
	}
	if err == nil {
		err = Decode(n, &stored)
	}
	if err != nil {
		return err
	}
	n.Attrs = Encode(stored.merged(more, now))
	return s.names.CommitNames(ctx, store.NameChange{Op: store.NamePut, Name: n})
}

// pruneSignOuts deletes some of an account's rows whose logins have all expired. The account's next
// sign-out makes up for a failure.
func (s *Service) pruneSignOuts(ctx context.Context, owner string, now time.Time) {
	rows, _ := s.names.ListNames(ctx, store.NameSignOuts, owner, "", store.MaxNameChanges)
	var changes []store.NameChange
	for _, n := range rows {
		var stored signOuts
		if Decode(n, &stored) != nil {
			continue
		}
		if left := stored.merged(signOuts{}, now); len(left.Ended) == 0 && left.Floor.IsZero() {
			changes = append(changes, store.NameChange{Op: store.NameDelete, Name: n})
		}
	}
	if len(changes) > 0 {
		_ = s.names.CommitNames(ctx, changes...)
	}
}

// SignedOut reports whether a login of who has been ended. It asks the root Raft group, and goes by this
// node's copy of the registry if that does not respond in time, as [Service.Authenticate] does.
func (s *Service) SignedOut(ctx context.Context, who *Identity, l Login) (bool, error) {
	row := signOutRowOf(who)
	if unsaved := s.signOuts.get(row); unsaved != nil && unsaved.has(l) {
		return true, nil
	}
	brief, cancel := context.WithTimeout(ctx, signOutReadTime)
	defer cancel()
	n, err := s.names.Lookup(brief, store.NameSignOuts, row.name)
	if err != nil { // this node's copy has no row
		return false, ctx.Err()
	}
	if latest, err := s.names.ReadName(brief, store.NameSignOuts, row.name); err == nil {
		n = latest
	}
	var stored signOuts
	if err := Decode(n, &stored); err != nil {
		return false, err
	}
	return stored.has(l), nil
}
