package iam

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// CheckAnyCode is [Service.CheckCode] without a serial number: the code may be that of any device of
// who. A wrong code counts against all of them, and a right one against none.
func (s *Service) CheckAnyCode(ctx context.Context, who *Identity, code string, now time.Time) error {
	account := store.Name{Name: who.DisplayName, Owner: who.CanonicalID}
	devices, err := s.devicesOf(ctx, who)
	if err != nil {
		return err
	}
	verdict := badCode("the caller has no MFA device")
	var changes []store.NameChange
	for _, n := range devices {
		d, err := DecodeDevice(n)
		if err != nil {
			return err
		}
		seed, err := s.seedOf(account, &d)
		if err != nil {
			return err
		}
		before := d.codeState
		verdict = d.try(seed, code, now)
		n.Attrs = Encode(d)
		change := store.NameChange{Op: store.NamePut, Name: n}
		if verdict == nil {
			return s.names.CommitNames(ctx, change)
		}
		if d.codeState != before {
			changes = append(changes, change)
		}
	}
	if len(changes) > 0 {
		if err := s.names.CommitNames(ctx, changes...); err != nil {
			return err
		}
	}
	return verdict
}

// devicesOf returns the rows of the devices that are enabled for a user or for an account's root.
func (s *Service) devicesOf(ctx context.Context, who *Identity) (rows []store.Name, err error) {
	userID := ""
	if p := who.Principal; p != nil {
		userID = p.ID
	}
	add := func(n store.Name) error {
		d, err := DecodeDevice(n)
		if err == nil && d.Serves(userID) {
			rows = append(rows, n)
		}
		return err
	}
	if err := s.each(ctx, store.NameDevice, who.CanonicalID, add); err != nil {
		return nil, err
	}
	n, err := s.names.ReadName(ctx, store.NameDevice, who.DisplayName)
	if err == nil && n.Owner == "" { // one of format 1 has no owner
		err = add(n)
	}
	return rows, ignoring(err, store.KindNotFound)
}
