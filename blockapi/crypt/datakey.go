package crypt

import (
	"context"
	"strconv"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/store"
)

// use is one of the key that wraps a family's data key; an empty action is the method's.
func use(family store.NS, action string) kms.Use {
	return kms.Use{Action: action, Via: kms.ViaEC2, Context: kms.Context{"service": "ebs", "family": strconv.FormatUint(family.ID(), 10)}}
}

// Permit refuses a volume or snapshot to a caller who may not decrypt its data key. A data key
// that is open serves many, so each of them is asked for when it comes.
func Permit(ctx context.Context, keys *kms.Service, family store.NS, e *machine.Encryption) error {
	if !e.On() {
		return nil
	}
	return keys.Permit(ctx, e.KeyID, use(family, "Decrypt"))
}

// New makes the data key of a new family, wrapped under the key of the given id.
func New(ctx context.Context, keys *kms.Service, family store.NS, id string) (machine.Encryption, error) {
	wrapped, err := keys.NewDataKey(ctx, id, use(family, ""))
	return machine.Encryption{KeyID: id, Wrapped: wrapped}, err
}

// Rewrap returns a family's data key as another key wraps it.
func Rewrap(ctx context.Context, keys *kms.Service, family store.NS, e *machine.Encryption, id string) (machine.Encryption, error) {
	plain, err := keys.Decrypt(ctx, e.Wrapped, use(family, "ReEncryptFrom"))
	if err != nil {
		return machine.Encryption{}, err
	}
	wrapped, err := keys.Encrypt(ctx, id, plain, use(family, "ReEncryptTo"))
	return machine.Encryption{KeyID: id, Wrapped: wrapped}, err
}

// Of returns the encryption of any volume or snapshot of a family, which says how its blobs
// are sealed; nil if it has neither.
func Of(ctx context.Context, rows *machine.Client, family store.NS) (*machine.Encryption, error) {
	v, err := rows.Volumes(ctx, family, 0, 1)
	if err != nil {
		return nil, err
	}
	if len(v.Volumes) > 0 {
		return &v.Volumes[0].Encryption, nil
	}
	for after, more := machine.SnapshotID(0), true; more; {
		s, err := rows.Snapshots(ctx, family, 0, after, 1)
		if err != nil {
			return nil, err
		}
		if len(s.Snapshots) > 0 {
			return &s.Snapshots[0].Encryption, nil
		}
		after, more = s.Next, s.More
	}
	return nil, nil
}

// Open returns how the pages of a volume or snapshot lie in blobs. Errors are those of
// [kms.Service.Decrypt].
func Open(ctx context.Context, keys *kms.Service, family store.NS, e *machine.Encryption) (Pages, error) {
	if !e.On() {
		return Pages{}, nil
	}
	plain, err := keys.Decrypt(ctx, e.Wrapped, use(family, ""))
	if err != nil {
		return Pages{}, err
	}
	if len(plain) != xgcm.KeySize {
		return Pages{}, store.Errorf(store.KindCorrupt, "open data key", "family %d: %d bytes", family.ID(), len(plain))
	}
	return Pages{xgcm.New([xgcm.KeySize]byte(plain))}, nil
}
