package machine

import (
	"context"
	"crypto/sha256"

	"github.com/cairn-storage/cairn/store"
)

// An object that goes cannot remove its claims in other ranges. It leaves a release for each, which
// [Client.Sweep] carries out.
//
// Format 1 of a release: u8 format | VersionID | the key of the claim.

// release is that row, under the key that the object had.
type release struct {
	key, claimed []byte
	version      VersionID
}

const releaseSuffixLen = 16

func (r *release) suffix() []byte {
	sum := sha256.Sum256(r.encode())
	return sum[:releaseSuffixLen]
}

func (r *release) encode() []byte {
	e := newEncoder()
	e.raw(r.version[:])
	e.bytes(r.claimed)
	return e.b
}

func decodeRelease(key, row []byte) (release, error) {
	r, d := release{key: key}, newDecoder(row)
	copy(r.version[:], d.take(len(r.version)))
	r.claimed = d.bytes()
	return r, d.finish(store.KindCorrupt, "release row")
}

// applyRelease removes a claim, or else the release. It may be repeated.
//
// Format 1: header | key | the release's row | u8 the release.
func applyRelease(t *txn, d *decoder) ([]byte, error) {
	r, err := decodeRelease(d.bytes(), d.bytes())
	itself := d.bool()
	d.bad = d.bad || err != nil
	if err := d.finish(store.KindInvalid, renaming); err != nil {
		return nil, err
	}
	if itself {
		t.Delete(colRelease, r.key, r.suffix())
	} else {
		t.Delete(colClaim, r.claimed, r.version[:])
	}
	return nil, nil
}

func (c *Client) sweepReleases(ctx context.Context, ns store.NS) error {
	for s, more := (scan{max: MaxPage}), true; more; {
		var page []listed[release]
		var err error
		page, more, err = listRanges(ctx, c, ns, askReleases, s, func(d *decoder) (string, release) {
			key, _ := d.bytes(), d.take(releaseSuffixLen)
			r, err := decodeRelease(key, d.bytes())
			d.bad = d.bad || err != nil
			return string(key), r
		})
		for i := 0; i < len(page) && err == nil; i++ {
			r := &page[i].row
			s.after, s.afterRow = r.key, r.suffix()
			for step, at := range [][]byte{r.claimed, r.key} {
				e := newCommand(opRelease, r.key)
				e.bytes(r.encode())
				e.bool(step == 1)
				if _, err := c.rows.Do(ctx, ns, at, e.b); err != nil {
					return err
				}
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}
