package control

import (
	"context"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/blockapi/crypt"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Encrypt says whether something is to be encrypted at rest.
type Encrypt struct {
	On bool
	// Key is the id, an alias or the ARN of the key that wraps the data key. If it is
	// empty, that is the source's, else the user's default.
	Key string
	// NewDataKey gives what is made of something encrypted a data key of its own, which
	// takes a copy of the data.
	NewDataKey bool
}

// KeyARN returns the ARN of the key of an id.
func (s *Service) KeyARN(ctx context.Context, region, id string) string {
	return s.keys.ARN(ctx, region, id)
}

// EncryptByDefault is what holds for all that a user makes.
type EncryptByDefault struct {
	On  bool   // nobody can opt out
	Key string // the id of a key; empty: that of [kms.EBS]
}

// encryptFormat is the first byte of the note: u8 on | id of the key follow.
const encryptFormat = 1

func encryptNote(user string) string { return "encrypt/" + user }

// EncryptByDefault returns whether a user's new volumes are encrypted, and how.
func (s *Service) EncryptByDefault(ctx context.Context, user string) (x EncryptByDefault, err error) {
	n, err := s.catalog.Note(ctx, encryptNote(user))
	if err != nil {
		return x, err
	}
	return decodeByDefault(n.Name, n.Value)
}

func decodeByDefault(note string, b []byte) (x EncryptByDefault, err error) {
	switch {
	case b == nil:
		return x, nil
	case b[0] != encryptFormat:
		return x, &store.Error{Op: "read encryption by default", Kind: store.KindUnknownFormat, Resource: note, Hint: "it was written by a newer version; upgrade this node"}
	case len(b) < 2 || b[1] > 1:
		return x, &store.Error{Op: "read encryption by default", Kind: store.KindCorrupt, Resource: note}
	}
	return EncryptByDefault{b[1] == 1, string(b[2:])}, nil
}

func (x *EncryptByDefault) encode() []byte {
	b := []byte{encryptFormat, 0}
	if x.On {
		b[1] = 1
	}
	return append(b, x.Key...)
}

// SetEncryptByDefault changes that, for what is made from now on. If somebody else does
// so at the same time, change sees that and is called again.
func (s *Service) SetEncryptByDefault(ctx context.Context, user string, change func(*EncryptByDefault)) error {
	note := encryptNote(user)
	return s.catalog.ChangeNote(ctx, user, note, func(b []byte) ([]byte, error) {
		x, err := decodeByDefault(note, b)
		change(&x)
		return x.encode(), err
	})
}

// Key returns the id of the key that a user names; "" is the default.
func (s *Service) Key(ctx context.Context, user, name string) (string, error) {
	if name == "" {
		x, err := s.EncryptByDefault(ctx, user)
		if err != nil {
			return "", err
		}
		if name = x.Key; name == "" {
			name = kms.EBS
		}
	}
	return s.keys.Resolve(ctx, user, name)
}

// checkKey refuses a wish that no key can fulfil, before anything is made.
func (s *Service) checkKey(ctx context.Context, user string, want Encrypt) error {
	if !want.On && (want.Key != "" || want.NewDataKey) {
		return &store.Error{Op: "encrypt", Kind: store.KindInvalid, Resource: want.Key, Hint: "a key can be specified only if encryption is enabled"}
	}
	if want.Key == "" {
		return nil
	}
	_, err := s.keys.Resolve(ctx, user, want.Key)
	return err
}

// encryption returns that of something that a user makes in a family: of a source, or,
// if src is nil, the first there.
func (s *Service) encryption(ctx context.Context, family store.NS, user string, src *machine.Encryption, want Encrypt) (e machine.Encryption, err error) {
	always, err := s.EncryptByDefault(ctx, user)
	if err != nil {
		return e, err
	}
	want.On = want.On || always.On
	if src == nil { // a token may lead back to a family that was used
		if src, err = crypt.Of(ctx, s.families, family); err != nil {
			return e, err
		}
		if src != nil && src.On() && want.On && want.Key == "" {
			want.Key = src.KeyID
		}
	}
	switch {
	case src != nil && !src.On() && want.On:
		return e, &store.Error{Op: "encrypt", Kind: store.KindInvalid, Reason: machine.ReasonEncryption, Hint: "the client token was already used for an unencrypted resource; use a new token"}
	case src != nil && want.Key == "":
		return *src, nil
	case !want.On:
		return e, nil
	}
	id, err := s.Key(ctx, user, want.Key)
	if err != nil {
		return e, err
	}
	if src != nil {
		e, err = crypt.Rewrap(ctx, s.keys, family, src, id)
	} else {
		e, err = crypt.New(ctx, s.keys, family, id)
	}
	if err != nil {
		return e, err
	}
	e.Default, err = s.keys.IsDefault(ctx, id)
	return e, err
}
