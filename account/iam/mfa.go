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

	"github.com/cairn-storage/cairn/store"
)

// Codes are those of RFC 6238, with SHA-1 and six digits.
const (
	codeStep = 30 * time.Second
	// guesses is how many wrong codes are looked at in guessSteps steps.
	guesses    = 5
	guessSteps = 10
	// maxDrift is how many steps a device's clock may be off.
	maxDrift = 20
)

// codeState is what is remembered of the codes of a device.
type codeState struct {
	Used   int64 `json:",omitempty"` // the step of the last good one, by the device's clock
	Drift  int64 `json:",omitempty"` // how many steps that clock is ahead
	Window int64 `json:",omitempty"`
	Wrong  uint8 `json:",omitempty"` // in the window
}

func stepOf(t time.Time) int64 { return t.Unix() / int64(codeStep.Seconds()) }

// CheckCode returns nil if serial is a device that is enabled for who, a user or the root of an
// account, and code is one that it shows within a step of now. A code is good once in the whole
// cluster, and after five wrong ones none is for up to five minutes; both are durable before
// the answer. Of two checks at once, one may be [store.KindConflict]. All else is [store.KindDenied].
func (s *Service) CheckCode(ctx context.Context, who *Identity, serial, code string, now time.Time) error {
	account := store.Name{Name: who.DisplayName, Owner: who.CanonicalID}
	n, d, err := s.deviceOf(ctx, who, account, serial)
	if err != nil {
		return err
	}
	seed, err := s.seedOf(account, &d)
	if err != nil {
		return err
	}
	before := d.codeState
	verdict := d.try(seed, code, now)
	if d.codeState != before {
		n.Attrs = Encode(d)
		if _, err := s.names.UpdateName(ctx, n); err != nil {
			return err
		}
	}
	return verdict
}

func (s *Service) deviceOf(ctx context.Context, who *Identity, account store.Name, serial string) (n store.Name, d DeviceRow, err error) {
	none := badCode("the caller has no MFA device with that serial number")
	_, _, name, ok := SplitARN(serial)
	userID := ""
	if p := who.Principal; p != nil {
		userID, ok = p.ID, ok && p.Type == TypeUser
	}
	if !ok || !validName(name, store.MaxNameLength) {
		return n, d, none
	}
	if n, err = s.names.ReadName(ctx, store.NameDevice, DeviceRowName(account, name)); err == nil {
		d, err = DecodeDevice(n)
	}
	if store.Is(err, store.KindNotFound) || err == nil && (d.serial(account) != serial || !d.Serves(userID)) {
		err = none
	}
	return n, d, err
}

func (c *codeState) try(seed []byte, code string, now time.Time) error {
	if window := stepOf(now) / guessSteps; window > c.Window {
		c.Window, c.Wrong = window, 0
	}
	if c.Wrong >= guesses {
		return badCode("too many wrong MFA codes; wait five minutes")
	}
	step := stepOf(now) + c.Drift
	for at := max(step-1, c.Used+1); at <= step+1; at++ {
		if shows(seed, at, code) {
			c.Used = at
			return nil
		}
	}
	c.Wrong++
	return badCode("the MFA code is wrong or was already used; wait for the next one")
}

// Synchronize sets a device to the clock that shows two unused codes one after the other, within
// ten minutes of now; the caller stores it. Twelve digits need no limit on guesses.
// Error: [store.KindDenied].
func (s *Service) Synchronize(account store.Name, d *DeviceRow, first, second string, now time.Time) error {
	seed, err := s.seedOf(account, d)
	if err != nil {
		return err
	}
	step := stepOf(now)
	for at := max(step-maxDrift, d.Used+1); at < step+maxDrift; at++ {
		if shows(seed, at, first) && shows(seed, at+1, second) {
			d.Used, d.Drift = at+1, at+1-step
			return nil
		}
	}
	return badCode("the MFA codes are wrong or were already used")
}

func shows(seed []byte, step int64, code string) bool {
	return subtle.ConstantTimeCompare([]byte(code), []byte(totp(seed, step))) == 1
}

// Code returns what the device shows at a time.
func (d Device) Code(at time.Time) (string, error) {
	seed, err := base32.StdEncoding.DecodeString(d.Seed)
	return totp(seed, stepOf(at)), err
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
