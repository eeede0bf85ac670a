package machine

import (
	"bytes"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// The values of [Meta.Replication]. The words are stored.
const (
	Pending   = "PENDING"
	Completed = "COMPLETED"
	Failed    = "FAILED"
	Replica   = "REPLICA"
)

// MaxAhead is how far the times of a replica may be ahead of its group's. A version of the far
// future would stay current, and push the ids of all later ones there.
const MaxAhead = 15 * time.Minute

// Revisions say when the attributes of a replicated version were last changed, here or on
// another copy of it; zero: never. Each only grows.
type Revisions struct{ Tags, ACL, Retention, Hold store.Time }

// revision is one of them.
type revision struct {
	attr Attrs
	at   *store.Time
}

func (r *Revisions) all() [4]revision {
	return [4]revision{{AttrTags, &r.Tags}, {AttrACL, &r.ACL}, {AttrRetention, &r.Retention}, {AttrHold, &r.Hold}}
}

// revisions writes four uvarints.
func (e *encoder) revisions(r Revisions) {
	for _, x := range r.all() {
		e.uvarint(uint64(*x.at))
	}
}

func (d *decoder) revisions() (r Revisions) {
	for _, x := range r.all() {
		*x.at = store.Time(d.uvarint())
	}
	return r
}

// field returns the optional field of a row, nil if nothing was changed.
func (r Revisions) field() []byte {
	if r == (Revisions{}) {
		return nil
	}
	var e encoder
	e.revisions(r)
	return e.b
}

func decodeRevisions(b []byte, bad *bool) Revisions {
	d := decoder{b: b}
	r := d.revisions()
	*bad = *bad || d.bad || len(d.b) > 0
	return r
}

// Origin is what a replica has of the version that it is a copy of. A command with one in its
// [Cause] repeats what happened to that version, and is not replicated further.
//
// Put, Complete and the Delete that adds a marker give the version the origin's id and time, and
// its place among the others by that id. If it is there already, the error is
// [store.KindPrecondition], [ReasonReplicated]. Update changes an attribute only if the origin's
// revision of it is the later one, and a retention only to make it firmer. So copies that are
// sent each other's changes, in any order and any number of times, end the same. Other errors
// are [store.KindInvalid] with [ReasonUnversioned] or [ReasonAhead].
//
// Format 1, in an envelope: u8 opReplica | 12 B version | u64 modified | revisions.
type Origin struct {
	Version  VersionID
	Modified store.Time
	Revised  Revisions
}

func (e *encoder) origin(o *Origin) {
	if o != nil {
		e.u8(uint8(opReplica))
		e.raw(o.Version[:])
		e.u64(uint64(o.Modified))
		e.revisions(o.Revised)
	}
}

func (d *decoder) origin() *Origin {
	o := &Origin{d.version(), d.time(), d.revisions()}
	d.bad = d.bad || o.Version.Compare(NullVersion) <= 0
	return o
}

const replicating = "write replica"

func (t *txn) checkOrigin(key []byte) error {
	if t.rules.Versioning != Enabled {
		return fail(replicating, key, store.KindInvalid, ReasonUnversioned, "A bucket must have versioning enabled to take replicas.")
	}
	o, limit := t.cause.Origin, t.at+store.Time(MaxAhead.Milliseconds())
	ahead := o.Version.Compare(makeVersion(limit, 0)) > 0 || uint64(o.Modified) > uint64(limit)
	for _, x := range o.Revised.all() {
		ahead = ahead || uint64(*x.at) > uint64(limit)
	}
	if ahead {
		return fail(replicating, key, store.KindInvalid, ReasonAhead, "The replica's time is more than 15 minutes ahead. Set the clocks of both clusters.")
	}
	return nil
}

// stampReplica is stamp for a command that has an origin.
func (t *txn) stampReplica(key []byte, r *objRec) error {
	if err := t.checkOrigin(key); err != nil {
		return err
	}
	o := t.cause.Origin
	if had, err := loadVersion(t, key, o.Version); err != nil {
		return err
	} else if had != nil {
		return fail(replicating, key, store.KindPrecondition, ReasonReplicated, "")
	}
	r.Version, r.Modified, r.Versioned, r.Revised, r.Replication = o.Version, o.Modified, true, o.Revised, Replica
	return nil
}

// overtaken reports whether r is a replica or an import that arrives after a newer version of its key.
func (t *txn) overtaken(key []byte, r *objRec) (bool, error) {
	if t.cause.Origin == nil && t.cause.Import == nil {
		return false, nil
	}
	newest, err := loadVersion(t, key, Current)
	return newest != nil && newest.Version.Compare(r.Version) > 0, err
}

// revise notes in r when the attributes that u sets were changed. Of a replica's it takes those
// out of u that have lost.
func (u *Update) revise(t *txn, key []byte, r *objRec) error {
	if t.cause.Origin != nil {
		return u.merge(t, key, r)
	}
	if !t.rules.Replicates && r.Replication == "" {
		return nil
	}
	for _, x := range r.Revised.all() {
		if u.Set&x.attr != 0 {
			*x.at = max(t.at, *x.at+1)
		}
	}
	if t.rules.Replicates && u.Tell.replicated() && r.Replication == Completed {
		r.Replication = Pending
	}
	return nil
}

func (u *Update) merge(t *txn, key []byte, r *objRec) error {
	if err := t.checkOrigin(key); err != nil {
		return err
	}
	var won Attrs
	theirs := t.cause.Origin.Revised.all()
	for i, ours := range r.Revised.all() {
		at := *theirs[i].at
		wins := at > *ours.at || at == *ours.at && bytes.Compare(u.only(ours.attr), r.only(ours.attr)) > 0
		if ours.attr == AttrRetention {
			wins = u.Retention.firmer(r.Retention, t.at)
		}
		if wins && u.Set&ours.attr != 0 {
			won, *ours.at = won|ours.attr, max(at, *ours.at)
		}
	}
	if u.Set, u.Bypass = won, true; won == 0 {
		u.Tell = 0
	}
	return nil
}

// only returns one attribute as bytes, which settle a tie of revisions.
func (m *Meta) only(a Attrs) []byte {
	var one Meta
	set(a&AttrTags, &one.Tags, m.Tags)
	set(a&AttrACL, &one.ACL, m.ACL)
	set(a&AttrHold, &one.Hold, m.Hold)
	var e encoder
	e.meta(&one)
	return e.b
}

// firmer reports whether r protects all that o does from a time on, and more.
func (r Retention) firmer(o Retention, at store.Time) bool {
	return r != o && r.Until >= o.Until && (r.Mode >= o.Mode || !o.binds(at, false))
}

func (k ChangeKind) replicated() bool { return k >= Created && k <= LockSet }
