package machine

import (
	"bytes"
	"context"
	"slices"

	"github.com/cairn-storage/cairn/store"
)

const listingVersions = "list versions"

// ListVersions selects a page of the versions and markers of a bucket, in byte order of their
// keys, and for a key the newest first.
type ListVersions struct {
	List
	// AfterVersion, if not [Current], leaves the older versions of key After in. It may have
	// been deleted meanwhile; if that was the null version, all of the key are in.
	AfterVersion VersionID
}

// Version is a version or a marker in a listing.
type Version struct {
	Key    string
	Latest bool
	Record

	leaving bool // see [Client.present]
}

// Entry returns what a listing of objects would say of the version.
func (v *Version) Entry() *Entry {
	return &Entry{
		Key: v.Key, Size: v.Size, Modified: v.Modified, MD5: v.MD5, Parts: v.Parts, Override: v.Override,
		Owner: v.Owner, StorageClass: v.StorageClass, Algorithm: v.Checksum.Algorithm, Type: v.Checksum.Type,
		Tiering: string(v.Tiering),
	}
}

// VersionsPage is a page of versions.
type VersionsPage struct {
	Entries  []Version
	Prefixes []string
	More     bool
	Next     string // if More: what After must be for the next page,
	// and AfterVersion; it is Current behind a common prefix. For a null version it is not the
	// id that clients know, but one that stays good when the version is deleted.
	NextVersion VersionID
}

// ListVersions returns a page, as [Client.List] does.
func (c *Client) ListVersions(ctx context.Context, ns store.NS, l ListVersions) (*VersionsPage, error) {
	s, err := newScan(listingVersions, l.Prefix, l.Delimiter, l.After, l.Max)
	if err != nil {
		return nil, err
	}
	if l.AfterVersion != Current {
		s.afterRow = l.AfterVersion.suffix()
	}
	items, more, err := listRanges(ctx, c, ns, askListVersions, s, func(d *decoder) (string, Version) {
		v := Version{Key: d.str(), Latest: d.bool()}
		r, err := decodeObjRec(d.bytes())
		if d.bad = d.bad || err != nil; !d.bad {
			v.Record, v.leaving = r.Record, r.leaving != nil
		}
		return v.Key, v
	})
	if err != nil {
		return nil, err
	}
	p := &VersionsPage{More: more}
	p.Entries, p.Prefixes = parted(items)
	if more {
		last := items[len(items)-1]
		p.Next, p.NextVersion = last.key, last.row.Version
	}
	p.Entries = slices.DeleteFunc(p.Entries, func(v Version) bool { return v.leaving && !c.present(ctx, ns, v.Key, &err) })
	return p, err
}

// readListVersions answers as [readList] does, with u8 latest and the row without its body
// behind each key. A reply that has grown large names the key to go on with as a further range.
func readListVersions(rd store.Reader, d *decoder) (_ []byte, err error) {
	s := d.scan(colVersion)
	if err := d.finish(store.KindInvalid, listingVersions); err != nil {
		return nil, err
	}
	if err := s.resolveNull(rd); err != nil {
		return nil, err
	}
	e := newEncoder()
	s.full = func() bool { return len(e.b) > maxReply }
	var last []byte
	next, err := s.run(allVersions{rd}, func(it store.Iterator) error {
		r, err := decodeObjRec(it.Value())
		if err != nil {
			return err
		}
		latest := !bytes.Equal(it.Key(), last)
		if last = append(last[:0], it.Key()...); latest && bytes.Equal(last, s.after) {
			current, err := loadVersion(rd, last, Current)
			if err != nil {
				return err
			}
			latest = current != nil && current.Version == r.Version
		}
		e.u8(markRow)
		e.bytes(last)
		e.bool(latest)
		e.bytes((&objRec{Record: r.Record, leaving: r.leaving}).encode())
		return nil
	}, e.group)
	e.u8(markEnd)
	e.optional(next)
	return e.b, err
}

// resolveNull finds the place of a scan that goes on behind a null version.
func (s *scan) resolveNull(rd store.Reader) error {
	if !bytes.Equal(s.afterRow, NullVersion.suffix()) || !inRange(rd, s.after) {
		return nil
	}
	r, err := loadVersion(rd, s.after, NullVersion)
	if s.afterRow = []byte{0}; r != nil {
		s.afterRow = r.Version.suffix()
	}
	return err
}

// allVersions shows head rows as if they were in colVersion too.
type allVersions struct{ store.Reader }

// Iter implements [store.Reader].
func (a allVersions) Iter(_ store.Col, lower, upper []byte) (store.Iterator, error) {
	heads, err := a.Reader.Iter(colHead, lower, upper)
	if err != nil {
		return nil, err
	}
	older, err := a.Reader.Iter(colVersion, lower, upper)
	if err != nil {
		return nil, closeIter(heads, err)
	}
	return &merged{heads: heads, older: older}, nil
}

// merged is at the row of one of two iterators; a key's head comes before its other versions.
type merged struct {
	store.Iterator   // nil before the first row
	heads, older     store.Iterator
	okHeads, okOlder bool
}

// Next implements [store.Iterator].
func (m *merged) Next() bool {
	switch m.Iterator {
	case nil:
		m.okHeads, m.okOlder = m.heads.Next(), m.older.Next()
	case m.heads:
		m.okHeads = m.heads.Next()
	default:
		m.okOlder = m.older.Next()
	}
	return m.choose()
}

// SeekGE implements [store.Iterator].
func (m *merged) SeekGE(key, suffix []byte) bool {
	m.okHeads, m.okOlder = m.heads.SeekGE(key, nil), m.older.SeekGE(key, suffix)
	if m.okHeads && bytes.Equal(m.heads.Key(), key) {
		// A row that does not decode stays, so that its reader meets the error.
		if r, err := decodeObjRec(m.heads.Value()); err == nil && bytes.Compare(r.Version.suffix(), suffix) < 0 {
			m.okHeads = m.heads.Next()
		}
	}
	return m.choose()
}

func (m *merged) choose() bool {
	if m.Iterator = m.older; m.okHeads && (!m.okOlder || bytes.Compare(m.heads.Key(), m.older.Key()) <= 0) {
		m.Iterator = m.heads
	}
	return m.okHeads || m.okOlder
}

// Close implements [store.Iterator].
func (m *merged) Close() error { return closeIter(m.heads, m.older.Close()) }
