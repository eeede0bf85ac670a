package catalog

import (
	"cmp"
	"context"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/store"
)

// Encryption is that of a filesystem at rest: its data key, which has been made for the
// filesystem's name and is wrapped by a key of package kms.
type Encryption struct {
	KeyID   string
	Wrapped []byte
}

// use is one of the key of a filesystem; an empty action is the method's.
func use(name, action string) kms.Use {
	return kms.Use{Action: action, Via: kms.ViaEFS, Context: kms.Context{"service": "elasticfilesystem", "filesystem": name}}
}

// NewEncryption makes a data key for a filesystem that is to have an owner and a name. key is the id,
// an alias or the ARN of what wraps it; empty: [kms.EFS]. Errors are those of [kms.Service].
func NewEncryption(ctx context.Context, keys *kms.Service, owner, name, key string) (*Encryption, error) {
	id, err := keys.Resolve(ctx, owner, cmp.Or(key, kms.EFS))
	if err != nil {
		return nil, err
	}
	wrapped, err := keys.NewDataKey(ctx, id, use(name, ""))
	return &Encryption{id, wrapped}, err
}

// DataKey returns what the filesystem's data is encrypted with; nil: it is not. While the key that
// wraps it is disabled, if that was deleted, or if the caller of ctx may not decrypt with it, the
// error is [store.KindDenied].
func (f *Filesystem) DataKey(ctx context.Context, keys *kms.Service) ([]byte, error) {
	s, err := f.Settings()
	if err != nil || s.Encryption == nil {
		return nil, err
	}
	plain, err := keys.Decrypt(ctx, s.Encryption.Wrapped, use(f.Name, ""))
	if store.ReasonOf(err) == kms.ReasonKey {
		err = &store.Error{
			Op: "open filesystem", Kind: store.KindDenied, Reason: kms.ReasonKey, Resource: f.Name,
			Hint: "its key " + s.Encryption.KeyID + " was deleted, and its data is lost: delete it too",
		}
	}
	return plain, err
}

// as refuses a filesystem that is not encrypted as somebody wants it.
func (f *Filesystem) as(want *Encryption) error {
	s, err := f.Settings()
	if err != nil || want == nil || s.Encryption != nil && s.Encryption.KeyID == want.KeyID {
		return err
	}
	return taken(f.Name, "it already exists unencrypted or with a different key, which cannot be changed; choose another name")
}
