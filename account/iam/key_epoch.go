package iam

import (
	"context"

	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/store"
)

// KeyEpoch names one uninterrupted period in which an access key is active. A session keeps the
// epoch in which it began, so it stays ended when its key is reactivated or imported again.
type KeyEpoch struct {
	Row      uint64 `json:",omitempty"` // the ID of the key's row; zero in the sessions of release 0.2.0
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

// SwitchKey activates or deactivates a key in its row, which the caller stores. A change begins a new
// epoch, except below cluster version 4, where older nodes would drop the count.
func (s *Service) SwitchKey(ctx context.Context, k *KeyRow, inactive bool) error {
	if k.Inactive == inactive {
		return nil
	}
	k.Inactive = inactive
	err := s.require(ctx, "end the sessions of a key", version.V4)
	if store.ReasonOf(err) == version.Reason {
		return nil
	}
	k.Switches = max(k.Switches, s.generation().First()) + 1 // above the epochs that were lost
	return err
}

// require returns the error of [version.NotFinalized] if the cluster is below a version.
func (s *Service) require(ctx context.Context, op string, need version.Cluster) error {
	if s.Require == nil {
		return nil
	}
	return s.Require(ctx, op, need)
}
