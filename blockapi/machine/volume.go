package machine

import (
	"bytes"
	"unicode/utf8"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Tag is a name and a value.
type Tag struct{ Key, Value string }

// Encryption is how a volume's or snapshot's pages are encrypted. The zero
// value is not at all. All volumes that share pages share the data key.
type Encryption struct {
	KeyID   string // of the key that wraps the data key; empty: not encrypted
	Wrapped []byte // the data key, opaque here
	Default bool   // KeyID is the account's default key; what it protects is not shared
}

// On reports whether there is encryption.
func (e *Encryption) On() bool { return e.KeyID != "" }

// Attributes is what the creator of a volume says of it.
type Attributes struct {
	User string // whose it is: a canonical id
	Spec
	Zone       string // where it may be attached; empty: anywhere
	Encryption Encryption
	Tags       []Tag
}

// Check refuses what no empty volume can have, as creating one would.
func (a *Attributes) Check() error {
	s := a.Spec
	if err := s.complete(); err != nil {
		return named("create volume", err)
	}
	return named("create volume", checkTags(a.Tags))
}

// volumeRec is a volume but for its moving part.
//
// Format 1: u8 format | attributes | u64 created ms | u32 source snapshot |
// attachments | modification | starts of modifications | u8 auto-enable I/O |
// u8 impaired | u64 kept in the recycle bin until | 16 B token.
//
// Format 2: format 1 | reservations.
//
// Format 3: format 2 | u32 last generation with pods.
type volumeRec struct {
	Attributes
	created      store.Time
	source       SnapshotID
	attachments  []Attachment
	modification Modification
	modified     []store.Time // starts of the last few, oldest first
	autoEnableIO bool
	impaired     bool
	until        store.Time
	token        tokenHash
	reservations Reservations
}

func (r *volumeRec) newer() bool { return r.reservations.newer() }

func (r *volumeRec) needsV3() bool { return r.reservations.needsV3() }

func (r *volumeRec) wire(c *wire.Coder) {
	r.Attributes.wire(c)
	wireTime(c, &r.created)
	wire.U32(c, &r.source)
	wire.List(c, &r.attachments, MaxAttachments, func(a *Attachment) { a.wire(c) })
	r.modification.wire(c)
	wire.List(c, &r.modified, modificationsPerDay, func(t *store.Time) { wireTime(c, t) })
	c.Bool(&r.autoEnableIO)
	c.Bool(&r.impaired)
	wireTime(c, &r.until)
	r.token.wire(c)
	r.reservations.wire(c)
}

func (a *Attributes) wire(c *wire.Coder) {
	c.Str(&a.User, maxName)
	a.Spec.wire(c)
	c.Str(&a.Zone, maxName)
	a.Encryption.wire(c)
	wireTags(c, &a.Tags)
}

func (e *Encryption) wire(c *wire.Coder) {
	c.Str(&e.KeyID, maxName)
	c.Bytes(&e.Wrapped, maxWrapped)
	if c.Reading {
		e.Wrapped = bytes.Clone(e.Wrapped) // a row is valid only until its iterator moves
	}
	c.Bool(&e.Default)
}

// wireTags codes more tags than are allowed, so that they can be refused as such.
func wireTags(c *wire.Coder, ts *[]Tag) {
	wire.List(c, ts, 4*MaxTags, func(t *Tag) {
		c.Str(&t.Key, maxText)
		c.Str(&t.Value, maxText)
	})
}

func checkTags(ts []Tag) error {
	if len(ts) > MaxTags {
		return refuse(store.KindTooLarge, ReasonTags, "at most 50 tags", "tags")
	}
	seen := make(map[string]bool, len(ts))
	for _, t := range ts {
		n := utf8.RuneCountInString(t.Key)
		if n == 0 || n > MaxTagKey || utf8.RuneCountInString(t.Value) > MaxTagValue || seen[t.Key] {
			return refuse(store.KindInvalid, ReasonTags, "", "tag %q", t.Key)
		}
		seen[t.Key] = true
	}
	return nil
}

// volume reads a volume's attributes; one that is deleted has none.
func (v view) volume(b Branch) (*volumeRec, error) {
	r, err := load[volumeRec](v, colVolume, b.suffix(), "volume row")
	if err == nil && r == nil {
		err = noVolume(b)
	}
	return r, err
}

func (c *change) putVolume(b Branch, r *volumeRec) { c.put(colVolume, b.suffix(), r) }

// activeVolume reads both rows of a volume that can be used.
func (v view) activeVolume(b Branch) (*branchRec, *volumeRec, error) {
	r, err := v.active(b)
	if err != nil {
		return nil, nil, err
	}
	vol, err := v.volume(b)
	return r, vol, err
}
