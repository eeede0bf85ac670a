package kms

import (
	"context"
	"encoding/binary"
	"maps"
	"slices"
	"uuid"

	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/store"
)

// MaxMessage is the most that [Service.Encrypt] takes, in bytes.
const MaxMessage = 4096

// sealedHead is what a sealed message begins with:
// u8 format | 16 B id of the key | u32 version | 24 B nonce | sealed message.
const (
	sealedHead   = 1 + idSize + 4
	sealedFormat = 1
)

// Context is what a message is for. It must be the same to open it.
type Context map[string]string

// NewDataKey makes a data key and returns it wrapped under a key, as [Service.Encrypt] does.
func (s *Service) NewDataKey(ctx context.Context, id string, u Use) ([]byte, error) {
	plain := newSecret()
	return s.Encrypt(ctx, id, plain[:], u.or("GenerateDataKeyWithoutPlaintext"))
}

// Encrypt seals a message under the newest version of a key. The result says which key
// that is. Errors: [ReasonKey], [ReasonAccess], [ReasonKeyState].
func (s *Service) Encrypt(ctx context.Context, id string, message []byte, u Use) ([]byte, error) {
	if len(message) > MaxMessage {
		return nil, store.Errorf(store.KindTooLarge, "encrypt", "%d bytes; %d are allowed", len(message), MaxMessage)
	}
	e, err := s.usable(ctx, id, 0, u.or("Encrypt"))
	if err != nil {
		return nil, err
	}
	material, err := s.material(ctx, e, len(e.Versions)-1)
	if err != nil {
		return nil, err
	}
	raw, _ := parseID(id) // there is such a key
	b := append([]byte{sealedFormat}, raw...)
	b = binary.BigEndian.AppendUint32(b, e.Version)
	return xgcm.New(material).Seal(b, message, bound(b, u.Context)), nil
}

// Decrypt opens what Encrypt sealed for the same context. Errors: those of Encrypt, and
// [ReasonSealed] if anything differs.
func (s *Service) Decrypt(ctx context.Context, sealed []byte, u Use) ([]byte, error) {
	id, version, err := headOf(sealed)
	if err != nil {
		return nil, err
	}
	head := sealed[:sealedHead]
	e, err := s.usable(ctx, id, version, u.or("Decrypt"))
	if err != nil {
		return nil, err
	}
	material, err := s.material(ctx, e, e.index(version))
	if err != nil {
		return nil, err
	}
	message, ok := xgcm.New(material).Open(sealed[sealedHead:], bound(head, u.Context))
	if !ok {
		return nil, notSealed(id)
	}
	return message, nil
}

// KeyOf returns the id of the key that a sealed message claims to be of.
func KeyOf(sealed []byte) (string, error) {
	if len(sealed) > 0 && sealed[0] != sealedFormat {
		return "", &store.Error{Op: "decrypt", Kind: store.KindUnknownFormat, Hint: "it was encrypted by a newer version; upgrade this node"}
	}
	if len(sealed) < sealedHead {
		return "", notSealed("")
	}
	return uuid.UUID(sealed[1 : 1+idSize]).String(), nil
}

// headOf returns the key and the version that a sealed message claims to be of.
func headOf(sealed []byte) (id string, version uint32, err error) {
	id, err = KeyOf(sealed)
	if err != nil {
		return "", 0, err
	}
	version = binary.BigEndian.Uint32(sealed[1+idSize:])
	if version == 0 {
		return "", 0, notSealed(id)
	}
	return id, version, nil
}

// bound returns the head of a sealed message and its context, as no other pair has them.
func bound(head []byte, c Context) []byte {
	b := slices.Clone(head)
	for _, name := range slices.Sorted(maps.Keys(c)) {
		for _, s := range [2]string{name, c[name]} {
			b = binary.BigEndian.AppendUint32(b, uint32(len(s)))
			b = append(b, s...)
		}
	}
	return b
}

// usable returns a key that the caller may use so, that is enabled and has the version (0: any).
func (s *Service) usable(ctx context.Context, id string, version uint32, u Use) (e *entry, err error) {
	defer func() { s.record(ctx, id, &u, err) }()
	e, err = s.permitted(ctx, id, u)
	if err != nil || e.State == Enabled && (version == 0 || e.index(version) >= 0) {
		return e, err
	}
	e, err = s.entry(ctx, s.names.ReadName, id) // the copy may be behind
	switch {
	case err != nil:
		return nil, err
	case e.State != Enabled:
		return nil, e.unusable()
	case version != 0 && e.index(version) < 0:
		return nil, s.noVersion(e, version)
	}
	return e, e.permit(ctx, u)
}
