package machine

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"

	"github.com/cairn-storage/cairn/store"
)

const (
	expiring = "expire objects"

	// MaxNewer is the most that [Expiry.Newer] can be.
	MaxNewer = 101
	// expireBytes is the size behind which a command names no further version.
	expireBytes = 256 << 10
)

// Expiry is a version that a lifecycle rule has found due. It is kept if it is locked, or no
// longer what the rule took it for.
type Expiry struct {
	Key     string
	Version VersionID // its [Record.Version]
	Stamp   uint64    // its [Record.Stamp]
	// Newer is how many newer versions there must be; the version then goes for good. Zero: it
	// must be the current one. An object is then deleted as by a request without a version id,
	// and a marker goes if it is all that is left of its key.
	Newer int

	// Expire sets these.
	Done  bool
	Drain bool // call [Client.Drain] for this key soon
}

// compare orders by key, and within a key the oldest first. In this order no expiry needs to see
// a row that an earlier one has written, which an iterator would not show: only the last of a
// key writes any.
func (x *Expiry) compare(y *Expiry) int {
	return cmp.Or(cmp.Compare(x.Key, y.Key), x.Version.Compare(y.Version))
}

// Expire carries expiries out, each version named at most once, and sorts them. owner is that of
// new markers. A page of a listing takes one command, unless it spans ranges, has long keys or
// frees very many blobs. After an error, those that are marked Done are, and others may be.
//
// Format 1: header | owner | u32 nonce | to the end, in ascending order: key, 12 B version, u64
// stamp, u8 newer. Reply: u8 format | for each that was looked at, the first ones: u8 done, u8 drain.
func (c *Client) Expire(ctx context.Context, ns store.NS, owner string, list []*Expiry) error {
	slices.SortFunc(list, (*Expiry).compare)
	for len(list) > 0 {
		cmd, sent := expireCommand(owner, rand.Uint32(), list)
		reply, err := c.rows.Do(ctx, ns, []byte(list[0].Key), cmd)
		if err != nil {
			return err
		}
		d, n := newDecoder(reply), 0
		for ; n < sent && (n == 0 || len(d.b) > 0); n++ {
			list[n].Done, list[n].Drain = d.bool(), d.bool()
		}
		if err := d.finish(store.KindInternal, "reply"); err != nil {
			return err
		}
		list = list[n:]
	}
	return nil
}

// expireCommand returns a command of the first n expiries, as many as fit.
func expireCommand(owner string, nonce uint32, list []*Expiry) (cmd []byte, n int) {
	e := newEncoder()
	e.u8(uint8(opExpire))
	e.str(owner)
	e.u32(nonce)
	for ; n < min(len(list), MaxPage) && len(e.b) < expireBytes; n++ {
		x := list[n]
		e.str(x.Key)
		e.raw(x.Version[:])
		e.u64(x.Stamp)
		e.u8(uint8(x.Newer))
	}
	return e.b, n
}

func (d *decoder) expiries() (list []Expiry) {
	for len(d.b) > 0 && !d.bad {
		x := Expiry{Key: d.str(), Version: d.version(), Stamp: d.u64(), Newer: int(d.u8())}
		n := len(list)
		d.bad = d.bad || x.Key == "" || len(x.Key) > MaxKey || x.Stamp == 0 || x.Newer > MaxNewer ||
			n == MaxPage || n > 0 && list[n-1].compare(&x) >= 0
		list = append(list, x)
	}
	return list
}

// expiration is one command of expiries.
type expiration struct {
	*txn
	owner string
	nonce uint32

	key    []byte      // of the last expiry
	newest []VersionID // its newest versions before the command, the newest first; nil: not read yet
}

// counted counts the blobs that a command frees.
type counted struct {
	store.Txn
	unrefs int
}

// Unref implements [store.Txn].
func (c *counted) Unref(ref store.Ref) {
	c.unrefs++
	c.Txn.Unref(ref)
}

func applyExpire(t *txn, d *decoder) ([]byte, error) {
	x := expiration{txn: t, owner: d.str(), nonce: d.u32()}
	list := d.expiries()
	d.bad = d.bad || len(x.owner) > maxName
	if err := d.finish(store.KindInvalid, expiring); err != nil {
		return nil, err
	}
	work := &counted{Txn: t.Txn}
	t.Txn = work
	e := newEncoder()
	for i := 0; i < len(list) && work.unrefs < drainPage && inRange(t, []byte(list[i].Key)); i++ {
		out, err := x.run(&list[i])
		if err != nil && store.ReasonOf(err) != ReasonLocked {
			return nil, err
		}
		e.bool(err == nil && (out.Existed || out.Marker))
		e.bool(out.Drain)
	}
	return e.b, nil
}

func (x *expiration) run(e *Expiry) (Deleted, error) {
	if e.Key != string(x.key) {
		x.key, x.newest = []byte(e.Key), nil
	}
	c := deleteCmd{x.key, Removal{Of: e.Version, Expiry: true, Owner: x.owner}, x.nonce}
	r, err := loadVersion(x, x.key, e.Version)
	if err != nil || r == nil || r.Stamp() != e.Stamp {
		return Deleted{}, err
	}
	var holds bool
	switch {
	case e.Newer > 0:
		holds, err = x.hasNewer(e.Version, e.Newer)
	case r.Marker:
		holds, err = x.alone(e.Version)
	default:
		holds, c.Of = r.head, Current
	}
	if err != nil || !holds {
		return Deleted{}, err
	}
	return c.run(x.txn)
}

// hasNewer reports whether n versions of the key are newer than v. The command has not touched
// those yet.
func (x *expiration) hasNewer(v VersionID, n int) (_ bool, err error) {
	if x.newest == nil {
		if x.newest, err = newestIDs(x, x.key, MaxNewer); err != nil {
			return false, err
		}
	}
	return n <= len(x.newest) && x.newest[n-1].Compare(v) > 0, nil
}

// alone reports whether a marker was all there was of the key before the command.
func (x *expiration) alone(marker VersionID) (bool, error) {
	ids, err := newestIDs(x, x.key, 2)
	return len(ids) == 1 && ids[0] == marker, err
}

// newestIDs returns the ids of up to n versions of key, the newest first.
func newestIDs(rd store.Reader, key []byte, n int) (ids []VersionID, err error) {
	head, err := loadHead(rd, key)
	if err != nil {
		return nil, err
	}
	if head != nil {
		ids = append(ids, head.Version)
	}
	it, err := rd.Iter(colVersion, key, keyAfter(key))
	if err != nil {
		return nil, err
	}
	for len(ids) < n && it.Next() {
		var inverted VersionID
		copy(inverted[:], it.Suffix())
		ids = append(ids, VersionID(inverted.suffix()))
	}
	return ids, closeIter(it, nil)
}
