package iam

import (
	"context"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// KeyUse is when and for what an access key signed a request. It is the attributes of a
// [store.NameKeyUse], which has the key's id as its name and the key's owner.
//
// Uses are noted in memory, and stored so rarely that the root does not feel it. A process that
// ends takes with it those that it had not stored.
type KeyUse struct {
	Time    time.Time
	Service string
	Region  string
}

const (
	// useSpan is for how long after a use another is not noted, as at AWS.
	useSpan = 15 * time.Minute
	// usesAtOnce bounds the writes of one [Service.SaveKeyUses].
	usesAtOnce = 64
)

// keyUses are the uses that this process has seen lately.
type keyUses struct {
	byKey sync.Map // *notedUse by id

	saving sync.Mutex // owns notedUse.saved
}

type notedUse struct {
	KeyUse
	saved bool
}

// NoteUse notes that who has signed a request. It does no I/O, and but for the first use in a
// while only reads memory. Temporary credentials are not noted.
func (s *Service) NoteUse(who *Identity, service, region string, now time.Time) {
	if who.Session != nil {
		return
	}
	if last, ok := s.uses.byKey.Load(who.AccessKey); !ok || now.Sub(last.(*notedUse).Time) >= useSpan {
		s.uses.byKey.Store(who.AccessKey, &notedUse{KeyUse: KeyUse{now.UTC(), service, region}})
	}
}

// LastUse returns the last use of the key of a row that is stored or that this process has seen;
// zero if there is none.
func (s *Service) LastUse(ctx context.Context, key store.Name) (KeyUse, error) {
	_, last, err := s.storedUse(ctx, key)
	return s.orNoted(key.Name, last), err
}

// orNoted returns a key's stored use, or a later one that this process has seen.
func (s *Service) orNoted(id string, stored KeyUse) KeyUse {
	if noted, ok := s.uses.byKey.Load(id); ok && noted.(*notedUse).Time.After(stored.Time) {
		return noted.(*notedUse).KeyUse
	}
	return stored
}

type ownedKey struct{ account, id string }

// storedUses returns those of an account's keys, or of all keys if account is "".
func (s *Service) storedUses(ctx context.Context, account string) (map[ownedKey]KeyUse, error) {
	uses := map[ownedKey]KeyUse{}
	err := s.each(ctx, store.NameKeyUse, account, func(n store.Name) error {
		var use KeyUse
		err := Decode(n, &use)
		uses[ownedKey{n.Owner, n.Name}] = use
		return err
	})
	return uses, err
}

// storedUse returns the row of a key's last use, which has no ID if there is none.
func (s *Service) storedUse(ctx context.Context, key store.Name) (n store.Name, use KeyUse, err error) {
	n, err = s.names.ReadName(ctx, store.NameKeyUse, key.Name)
	switch {
	case store.Is(err, store.KindNotFound):
		return store.Name{Kind: store.NameKeyUse, Name: key.Name}, use, nil
	case err == nil && n.Owner == key.Owner:
		err = Decode(n, &use)
	}
	return n, use, err
}

// SaveKeyUses stores some of the uses that were noted and not stored yet, and forgets the old.
// Whoever serves requests calls it every few seconds.
func (s *Service) SaveKeyUses(ctx context.Context, now time.Time) error {
	s.uses.saving.Lock()
	defer s.uses.saving.Unlock()
	left := usesAtOnce
	for id, noted := range s.uses.byKey.Range {
		use := noted.(*notedUse)
		if !use.saved && left > 0 {
			if err := s.saveUse(ctx, id.(string), use.KeyUse); err != nil {
				return err
			}
			use.saved, left = true, left-1
		}
		if use.saved && now.Sub(use.Time) >= useSpan {
			s.uses.byKey.CompareAndDelete(id, noted)
		}
	}
	return nil
}

// saveUse leaves the row alone if another gateway has written it lately, or does so at the same time.
func (s *Service) saveUse(ctx context.Context, id string, use KeyUse) error {
	key, err := s.names.Lookup(ctx, store.NameAccessKey, id)
	if err != nil {
		return ignoring(err, store.KindNotFound)
	}
	n, last, err := s.storedUse(ctx, key)
	if err != nil || use.Time.Sub(last.Time) < useSpan {
		return err
	}
	n.Owner, n.Attrs = key.Owner, Encode(use)
	if n.ID == 0 {
		_, err = s.names.CreateName(ctx, n)
	} else {
		_, err = s.names.UpdateName(ctx, n)
	}
	return ignoring(err, store.KindExists, store.KindConflict, store.KindNotFound)
}

// ignoring returns err unless it is of one of the kinds.
func ignoring(err error, kinds ...store.ErrKind) error {
	for _, k := range kinds {
		if store.Is(err, k) {
			return nil
		}
	}
	return err
}
