package machine

import (
	"context"
	"crypto/md5"
	"encoding/binary"

	"github.com/cairn-storage/cairn/objectapi/checksum"
	"github.com/cairn-storage/cairn/store"
)

const appending = "append to object"

// NextPart returns the object of key and the number that a part appended to it must have.
//
// Format 1: header | key. Reply: u8 format | u16 number | the row without its body.
func (c *Client) NextPart(ctx context.Context, ns store.NS, key string) (*Record, int, error) {
	k := []byte(key)
	reply, err := c.rows.Ask(ctx, ns, k, newCommand(askNextPart, k).b)
	if err != nil {
		return nil, 0, err
	}
	d := newDecoder(reply)
	number := int(d.u16())
	r, err := decodeObjRec(d.b)
	if err != nil {
		return nil, 0, err
	}
	return &r.Record, number, r.notMarker(key, Current)
}

func readNextPart(rd store.Reader, d *decoder) ([]byte, error) {
	key := d.bytes()
	if err := d.finish(store.KindInvalid, appending); err != nil {
		return nil, err
	}
	r, err := requireVersion(rd, appending, key, Current)
	if err != nil {
		return nil, err
	}
	x, err := lastPage(rd, key, r)
	if err != nil {
		return nil, err
	}
	e := newEncoder()
	e.u16(uint16(x.nextNumber()))
	e.raw(r.Record.encode())
	return e.b, nil
}

// lastPage returns the end of an object's index, or what that would be if its body were a part.
func lastPage(rd store.Reader, key []byte, r *objRec) (*indexRec, error) {
	if r.body.kind != bodyParts {
		return &indexRec{parts: []indexPart{{1, r.Size}}}, nil
	}
	return loadIndex(rd, key, r.Version, r.body.pages-1)
}

func (x *indexRec) nextNumber() int { return x.parts[len(x.parts)-1].number + 1 }

// Append adds p to the end of an object as a further part, in a bucket that never had
// versioning; stamp and p.Number are from [Client.NextPart]. If the object has changed since, the
// error is [store.KindPrecondition], [ReasonChanged]. Who reads it meanwhile is not disturbed.
//
// Format 1: header | u64 stamp | the fields of a command that puts a part. Reply: that of a Put.
func (c *Client) Append(ctx context.Context, ns store.NS, key string, stamp uint64, p *PutPart) (*Info, error) {
	part := partCmd{key: []byte(key), number: p.Number, size: p.Size, md5: p.MD5, content: p.content(), alg: p.Algorithm, sum: p.Sum}
	e := newEncoder()
	e.u8(uint8(opAppend))
	e.u64(stamp)
	e.raw(part.encode()[2:])
	reply, err := c.commit(ctx, ns, part.key, e.b, &p.Body)
	if err != nil {
		return nil, err
	}
	return decodeInfo(reply)
}

func applyAppend(t *txn, d *decoder) ([]byte, error) {
	stamp := d.u64() | 1
	c, err := decodePutPart(d)
	if err != nil {
		return nil, err
	}
	if err := c.content.check(appending, c.key, c.size); err != nil {
		return nil, err
	}
	r, err := t.changeInPlace(appending, c.key, stamp)
	if store.ReasonOf(err) == ReasonChanged { // as a precondition, it has the blobs discarded
		return nil, fail(appending, c.key, store.KindPrecondition, ReasonChanged, "")
	}
	if err != nil {
		return nil, err
	}
	x, err := t.roomFor(&c, r)
	if err != nil {
		return nil, err
	}
	p := &partRec{size: c.size, modified: t.at, md5: c.md5, alg: c.alg, sum: c.sum}
	if p.body, err = c.content.take(t, MaxRefs); err != nil {
		return nil, err
	}
	if err := t.makeMultipart(c.key, r); err != nil {
		return nil, err
	}
	t.extend(c.key, r, x, p)
	return encodeInfo(r.info()), t.tell(Created, c.key, r)
}

// roomFor returns the last page of r if the part can follow it.
func (t *txn) roomFor(c *partCmd, r *objRec) (*indexRec, error) {
	x, err := lastPage(t, c.key, r)
	switch {
	case err != nil:
		return nil, err
	case c.number != x.nextNumber() || c.number > MaxParts:
		return nil, fail(appending, c.key, store.KindInvalid, ReasonPartNumber, "")
	case r.Size+c.size > MaxObject:
		return nil, fail(appending, c.key, store.KindTooLarge, ReasonObject, "an object has at most 5 TiB")
	}
	_, taken, err := t.Get(colPart, c.key, rowSuffix(r.body.upload[:], c.number))
	if taken {
		err = fail(appending, c.key, store.KindUnavailable, "", "parts that its upload left out are still being freed; try again")
	}
	return x, err
}

// makeMultipart makes the body of a PUT the first part of an upload that never was one. The id
// of that is no other's: those of real uploads begin with a time.
func (t *txn) makeMultipart(key []byte, r *objRec) (err error) {
	if r.body.kind == bodyParts {
		return nil
	}
	b := &r.body
	if b.kind == bodyManifest { // the first page of the index takes the place of its row
		if b, err = loadManifest(t, key, r.Version); err != nil {
			return err
		}
	}
	var id UploadID
	binary.BigEndian.PutUint32(id[:], 1<<32-1)
	copy(id[4:], r.Version[:])
	first := partRec{size: r.Size, modified: r.Modified, md5: r.MD5, alg: r.Checksum.Algorithm, sum: r.Checksum.Sum, body: *b}
	t.Put(colPart, key, rowSuffix(id[:], 1), first.encode())
	r.body, r.Parts = body{kind: bodyParts, upload: id, pages: 1}, 1
	return nil
}

// extend adds a part to r, whose last page is x. A CRC of the whole object goes on; any other
// checksum would need the bytes, and ends.
func (t *txn) extend(key []byte, r *objRec, x *indexRec, p *partRec) {
	number := x.nextNumber()
	if len(x.parts) == indexPage {
		x = &indexRec{start: r.Size}
		r.body.pages++
	}
	x.parts = append(x.parts, indexPart{number, p.size})
	t.Put(colManifest, key, rowSuffix(r.Version[:], r.body.pages-1), x.encode())
	t.Put(colPart, key, rowSuffix(r.body.upload[:], number), p.encode())
	if c := r.Checksum; c.Type == checksum.FullObject && c.Algorithm.IsCRC() && c.Algorithm == p.alg {
		j := checksum.NewJoiner(c.Algorithm)
		j.Add(c.Sum, uint64(r.Size))
		j.Add(p.sum, uint64(p.size))
		r.Checksum.Sum = j.Sum()
	} else {
		r.Checksum = Checksum{}
	}
	r.Size, r.Parts, r.Modified, r.Source = r.Size+p.size, r.Parts+1, t.at, ""
	r.MD5, r.Override = md5.Sum(append(r.MD5[:], p.md5[:]...)), ""
	putRow(t, key, r)
}
