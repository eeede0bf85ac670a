package iam

import (
	"context"
)

// KeyEpoch names one uninterrupted period in which an access key is active. A session keeps the
// epoch in which it began, so it stays ended when its key is reactivated or imported again.
type KeyEpoch struct {
	Row      uint64 `json:",omitempty"` // the ID of the key's row; zero in the references that release 0.2.0 stored
	Switches uint64 `json:",omitempty"` // see [KeyRow]
}

// Continues reports whether a session that began in an epoch is still valid in e. A node whose copy
// of the registry is behind accepts the sessions of later epochs.
func (e KeyEpoch) Continues(began KeyEpoch) bool {
	return (began.Row == 0 || began.Row == e.Row) && began.Switches >= e.Switches
}

// EpochOf returns the current epoch of the long-term key that who depends on, or zero if there is none.
// Error: [store.KindNotFound] if the key is no longer active.
func (s *Service) EpochOf(ctx context.Context, who *Identity) (KeyEpoch, error) {
	if who.key == "" {
		return KeyEpoch{}, nil
	}
	k, err := s.activeKey(ctx, who.key)
	if err != nil {
		return KeyEpoch{}, err
	}
	return k.epoch, nil
}

// SwitchKey activates or deactivates a key in its row, which the caller stores. A change begins a new epoch.
func (s *Service) SwitchKey(k *KeyRow, inactive bool) {
	if k.Inactive == inactive {
		return
	}
	k.Inactive = inactive
	k.Switches = max(k.Switches, s.generation().First()) + 1 // above the epochs that were lost
}
