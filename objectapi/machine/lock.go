package machine

import (
	"slices"

	"github.com/cairn-storage/cairn/store"
)

// LockMode is how firm a retention is. Numbers are stored.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/object-lock.html
type LockMode uint8

// The modes.
const (
	NoRetention LockMode = 0
	Governance  LockMode = 1 // yields to who may bypass it
	Compliance  LockMode = 2 // yields to nobody
)

// Retention keeps a version until a time of its group.
type Retention struct {
	Mode  LockMode
	Until store.Time
}

// Hold is a legal hold, which keeps a version until it is lifted. Numbers are stored.
type Hold uint8

// The states.
const (
	NoHold  Hold = 0 // there never was one
	HoldOff Hold = 1
	HoldOn  Hold = 2
)

var (
	modeNames = []string{"", "GOVERNANCE", "COMPLIANCE"}
	holdNames = []string{"", "OFF", "ON"}
)

// String returns S3's name, "" for none.
func (m LockMode) String() string { return modeNames[m] }

// String returns S3's name, "" for none.
func (h Hold) String() string { return holdNames[h] }

// ParseLockMode returns the mode of a name; [NoRetention] if there is none such.
func ParseLockMode(s string) LockMode { return LockMode(max(slices.Index(modeNames, s), 0)) }

// ParseHold returns the state of a name; [NoHold] if there is none such.
func ParseHold(s string) Hold { return Hold(max(slices.Index(holdNames, s), 0)) }

// binds reports whether the retention holds back a caller at a time.
func (r Retention) binds(at store.Time, bypass bool) bool {
	return at < r.Until && (r.Mode == Compliance || r.Mode == Governance && !bypass)
}

// Locked reports whether the version cannot be deleted at a time without bypassing anything.
func (m *Meta) Locked(at store.Time) bool { return m.Hold == HoldOn || m.Retention.binds(at, false) }

func (m *Meta) checkUnlocked(key []byte, at store.Time, bypass bool) error {
	if m.Hold == HoldOn || m.Retention.binds(at, bypass) {
		return locked(key)
	}
	return nil
}

// checkChange refuses to make a retention that binds shorter, or of another mode.
func (r Retention) checkChange(key []byte, to Retention, at store.Time, bypass bool) error {
	if r.binds(at, bypass) && (to.Mode != r.Mode || to.Until < r.Until) {
		return locked(key)
	}
	return nil
}

func locked(key []byte) error {
	return fail("change object", key, store.KindDenied, ReasonLocked, "Access Denied because object protected by object lock.")
}

// lockField is u8 mode | u64 until | u8 hold; nil if there is neither.
func (m *Meta) lockField() []byte {
	if m.Retention.Mode == NoRetention && m.Hold == NoHold {
		return nil
	}
	var e encoder
	e.u8(uint8(m.Retention.Mode))
	e.u64(uint64(m.Retention.Until))
	e.u8(uint8(m.Hold))
	return e.b
}

func (m *Meta) decodeLock(b []byte, bad *bool) {
	d := decoder{b: b}
	m.Retention, m.Hold = Retention{LockMode(d.u8()), d.time()}, Hold(d.u8())
	*bad = *bad || d.bad || len(d.b) > 0 || m.Retention.Mode > Compliance || m.Hold > HoldOn
}
