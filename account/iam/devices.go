package iam

import (
	"context"
	"crypto/sha1"
	"encoding/base32"
	"encoding/binary"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/store"
)

// DeviceRow is the attributes of a store.NameDevice: a virtual MFA device, which is a seed of
// time-based one-time codes. Its ARN is its serial number.
type DeviceRow struct {
	Entity
	Enabled time.Time `json:",omitzero"`  // zero: it is nobody's yet
	User    string    `json:",omitempty"` // the name of whom it is enabled for; empty: the account's root
	UserID  string    `json:",omitempty"`
	Sealed  []byte    // the seed, as the secret of an access key is, bound to the serial number
	codeState
}

// Serves reports whether the device is enabled for the user of an id; "" is the account's root.
func (d *DeviceRow) Serves(userID string) bool { return !d.Enabled.IsZero() && d.UserID == userID }

func (d *DeviceRow) serial(account store.Name) string { return d.ARN(AccountID(account.Owner), "mfa") }

// DeviceRowName returns the name in the registry of an account's device. The one that is called
// as the account is has the row that an account's only device had in format 1.
func DeviceRowName(account store.Name, name string) string {
	if strings.EqualFold(name, account.Name) {
		return account.Name
	}
	return RowName(AccountID(account.Owner), name)
}

// DecodeDevice reads the row of a device; [Encode] writes it. Format 1 is a device of the root:
// u8 format | u64 step of the last good code | u64 window | u8 wrong codes in it | sealed seed.
func DecodeDevice(n store.Name) (d DeviceRow, err error) {
	var old struct {
		Format       uint8
		Used, Window int64
		Wrong        uint8
	}
	head, err := binary.Decode(n.Attrs, binary.BigEndian, &old)
	if err != nil || old.Format != 1 {
		err = Decode(n, &d)
		return d, err
	}
	created := time.UnixMilli(int64(n.Created)).UTC()
	return DeviceRow{
		Entity: Entity{Name: n.Name, Path: "/", Created: created}, Enabled: created, Sealed: n.Attrs[head:],
		codeState: codeState{Used: old.Used, Window: old.Window, Wrong: old.Wrong},
	}, nil
}

// SeedDevice gives a new device its seed, and returns it in base 32, as authenticators take it.
func (s *Service) SeedDevice(account store.Name, d *DeviceRow) string {
	seed := randomBytes(sha1.Size)
	d.Sealed = s.seal(d.serial(account), account.ID, string(seed))
	return base32.StdEncoding.EncodeToString(seed)
}

func (s *Service) seedOf(account store.Name, d *DeviceRow) ([]byte, error) {
	_, seed, err := s.open(store.Name{Name: d.serial(account), Attrs: d.Sealed})
	return []byte(seed), err
}

// Device is an MFA device as its holder has it.
type Device struct {
	Serial  string
	Account string
	Seed    string // in base 32
}

// CreateDevice gives the root of an account its MFA device. The result is the only time that the
// seed is told. Errors: [store.KindExists], [store.KindNotFound] for the account.
func (s *Service) CreateDevice(ctx context.Context, account string) (Device, error) {
	a, err := s.names.ReadName(ctx, store.NameAccount, account)
	if err != nil {
		return Device{}, err
	}
	now := clustertime.Now().UTC().Truncate(time.Second)
	d := &DeviceRow{Entity: Entity{ID: NewID("AMFA"), Name: account, Path: "/", Created: now}, Enabled: now}
	seed := s.SeedDevice(a, d)
	_, err = s.names.CreateName(ctx, store.Name{Kind: store.NameDevice, Name: account, Owner: a.Owner, Attrs: Encode(d)})
	if store.Is(err, store.KindExists) {
		return Device{}, &store.Error{Op: "add MFA device", Kind: store.KindExists, Resource: account, Hint: "remove the one that the account has: cairn iam mfa remove " + account}
	}
	return Device{d.serial(a), account, seed}, err
}

// RemoveDevice removes the MFA device that is called as an account is: that of its root.
func (s *Service) RemoveDevice(ctx context.Context, account string) error {
	if !validAccountName(account) { // or it could be the row of any device
		return noAccount(account)
	}
	n, err := s.names.ReadName(ctx, store.NameDevice, account)
	if err != nil {
		return err
	}
	return s.names.DeleteName(ctx, store.NameDevice, account, n.Gen)
}
