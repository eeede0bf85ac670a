package iam

import (
	"context"
	"crypto/hmac"
	"crypto/sha1"
	"crypto/subtle"
	"encoding/base32"
	"encoding/binary"
	"fmt"
	"time"

	"cairn/store"
)

// Device is the virtual MFA device of an account: a seed of time-based one-time codes.
// Source: RFC 6238, with SHA-1, six digits and steps of 30 seconds.
type Device struct {
	Serial  string
	Account string
	Seed    string // in base 32, as authenticators take it
}

const (
	codeStep = 30 * time.Second
	// guesses is how many wrong codes are looked at in guessSteps steps.
	guesses    = 5
	guessSteps = 10
)

// deviceRow is the attributes of a store.NameDevice, which has its account's name.
//
// Format 1: u8 format | u64 step of the last good code | u64 window | u8 wrong codes in it |
// the seed, sealed as the secret of an access key is.
type deviceRow struct {
	Format       uint8
	Used, Window int64
	Wrong        uint8
}

func (r deviceRow) encode(sealed []byte) []byte {
	b, _ := binary.Append(nil, binary.BigEndian, r) // fails only for types without a size
	return append(b, sealed...)
}

func serialOf(canonicalID, account string) string {
	return "arn:aws:iam::" + AccountID(canonicalID) + ":mfa/" + account
}

// CreateDevice gives an account its MFA device. The result is the only time that the seed is told.
// Errors: [store.KindExists], [store.KindNotFound] for the account.
func (s *Service) CreateDevice(ctx context.Context, account string) (Device, error) {
	u, err := s.names.ReadName(ctx, store.NameAccount, account)
	if err != nil {
		return Device{}, err
	}
	seed, serial := randomBytes(sha1.Size), serialOf(u.Owner, account)
	attrs := deviceRow{Format: 1}.encode(s.seal(serial, u.ID, string(seed)))
	_, err = s.names.CreateName(ctx, store.Name{Kind: store.NameDevice, Name: account, Attrs: attrs})
	if store.Is(err, store.KindExists) {
		return Device{}, &store.Error{Op: "add MFA device", Kind: store.KindExists, Resource: account, Hint: "remove the one that the account has: cairn iam mfa remove " + account}
	}
	return Device{serial, account, base32.StdEncoding.EncodeToString(seed)}, err
}

// RemoveDevice removes the MFA device of an account.
func (s *Service) RemoveDevice(ctx context.Context, account string) error {
	n, err := s.names.ReadName(ctx, store.NameDevice, account)
	if err != nil {
		return err
	}
	return s.names.DeleteName(ctx, store.NameDevice, account, n.Gen)
}

// CheckCode returns nil if code is one that the device of who shows within a step of now. A code
// is good once in the whole cluster, and after five wrong ones none is for up to five minutes;
// both are durable before the answer. All else is [store.KindDenied].
func (s *Service) CheckCode(ctx context.Context, who *Identity, serial, code string, now time.Time) error {
	n, err := s.names.ReadName(ctx, store.NameDevice, who.DisplayName)
	if store.Is(err, store.KindNotFound) || err == nil && serial != serialOf(who.CanonicalID, who.DisplayName) {
		return badCode("the account has no MFA device of that serial number; `cairn iam mfa add` makes one")
	}
	if err != nil {
		return err
	}
	var row deviceRow
	head, err := binary.Decode(n.Attrs, binary.BigEndian, &row)
	if err != nil || row.Format != 1 {
		return &store.Error{Op: "open MFA device", Kind: store.KindUnknownFormat, Resource: serial, Hint: "a newer version made it; upgrade this node"}
	}
	_, seed, err := s.open(store.Name{Name: serial, Attrs: n.Attrs[head:]})
	if err != nil {
		return err
	}
	before := row
	verdict := row.try([]byte(seed), code, now)
	if row != before {
		n.Attrs = row.encode(n.Attrs[head:])
		if _, err := s.names.UpdateName(ctx, n); err != nil {
			return err
		}
	}
	return verdict
}

func (r *deviceRow) try(seed []byte, code string, now time.Time) error {
	step := now.Unix() / int64(codeStep.Seconds())
	if window := step / guessSteps; window > r.Window {
		r.Window, r.Wrong = window, 0
	}
	if r.Wrong >= guesses {
		return badCode("there were too many wrong MFA codes; wait five minutes")
	}
	for at := max(step-1, r.Used+1); at <= step+1; at++ {
		if subtle.ConstantTimeCompare([]byte(code), []byte(totp(seed, at))) == 1 {
			r.Used = at
			return nil
		}
	}
	r.Wrong++
	return badCode("the MFA code is wrong or was used; wait for the next one")
}

// Code returns what the device shows at a time.
func (d Device) Code(at time.Time) (string, error) {
	seed, err := base32.StdEncoding.DecodeString(d.Seed)
	return totp(seed, at.Unix()/int64(codeStep.Seconds())), err
}

// totp is the HOTP of RFC 4226, section 5.3.
func totp(seed []byte, step int64) string {
	mac := hmac.New(sha1.New, seed)
	mac.Write(binary.BigEndian.AppendUint64(nil, uint64(step)))
	sum := mac.Sum(nil)
	return fmt.Sprintf("%06d", binary.BigEndian.Uint32(sum[sum[len(sum)-1]&15:])&(1<<31-1)%1_000_000)
}

func badCode(hint string) error {
	return &store.Error{Op: "check MFA code", Kind: store.KindDenied, Hint: hint}
}
