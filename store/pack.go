package store

import (
	"context"
	"encoding/binary"
)

// A pack is a blob that holds several small ones, its members. To a service a member is a blob like
// any other: its id tells the engine where its bytes are.
//
// The seq of a pack's id is number u10 | length in [PackUnit]s, less one, u8 | 0 u14. A member's id is
// that of its pack, with the top bit of pg set and its offset in [MemberAlign]s in the last 14 bits.
const (
	// SmallBlob is the size below which a blob is kept as copies, or in a pack.
	SmallBlob = 128 << 10

	MaxPack     = 1 << 20
	PackUnit    = 4 << 10
	MemberAlign = 64
	// PackNumbers is how many packs a writer can make in one placement group and second.
	PackNumbers = 1 << 10

	memberFlag = 1 << 31
	offsetBits = 14
	offsetMask = 1<<offsetBits - 1
)

// PackNS is the namespace in a pack's [Owner], whose key is the pack's [Directory].
const PackNS = ^NS(0)

// PackSeq returns the seq of a pack of size bytes, a multiple of [PackUnit].
func PackSeq(number uint32, size int) uint32 {
	return (number<<8 | uint32(size/PackUnit-1)) << offsetBits
}

// IsPackSeq reports whether a seq is reserved for packs.
func IsPackSeq(seq uint32) bool { return seq&offsetMask == 0 }

// Member returns the id of the member of pack b at an offset.
func (b BlobID) Member(offset int) BlobID {
	return MakeBlobID(b.PG()|memberFlag, b.Created(), b.Writer(), b.Seq()|uint32(offset/MemberAlign))
}

// IsMember reports whether the blob is in a pack.
func (b BlobID) IsMember() bool { return b.pgField()&memberFlag != 0 }

// Stored returns the blob of which the disks have shards: the pack of a member, else b.
func (b BlobID) Stored() BlobID {
	if !b.IsMember() {
		return b
	}
	return MakeBlobID(b.PG(), b.Created(), b.Writer(), b.Seq()&^offsetMask)
}

// InPack returns the offset of a member, and the length of its pack.
func (b BlobID) InPack() (offset, size int) {
	return int(b.Seq()&offsetMask) * MemberAlign, (int(b.Seq()>>offsetBits&0xFF) + 1) * PackUnit
}

// MemberRoom returns how many bytes of a pack a member of n bytes takes.
func MemberRoom(n int) int { return (n + MemberAlign - 1) &^ (MemberAlign - 1) }

// Owned is a blob with the key that it was written for.
type Owned struct {
	Owner
	Blob BlobID
	Len  uint32
}

// Directory lists the members of a pack. Every shard's header has it, so that the owners can be asked
// about a pack that cannot be decoded. The zero value is empty.
//
// Format 1: u8 format | for each member, in order: uvarint namespace XOR the one before | uvarint bytes
// of the key that are those of the one before | uvarint length of the rest | the rest | uvarint length.
type Directory struct {
	encoded []byte
	ns      NS
	key     []byte
}

const (
	directoryFormat = 1
	// MaxDirectory bounds an encoded directory, in bytes.
	MaxDirectory = 8 << 10
)

// Fits reports whether there is room for another member.
func (d *Directory) Fits(o Owner) bool {
	return len(d.encoded)+len(o.Key)+2*binary.MaxVarintLen64 <= MaxDirectory
}

// Add appends a member of n bytes.
func (d *Directory) Add(o Owner, n int) {
	if d.encoded == nil {
		d.encoded = []byte{directoryFormat}
	}
	shared := 0
	for shared < min(len(d.key), len(o.Key)) && d.key[shared] == o.Key[shared] {
		shared++
	}
	for _, v := range []uint64{uint64(o.NS ^ d.ns), uint64(shared), uint64(len(o.Key) - shared)} {
		d.encoded = binary.AppendUvarint(d.encoded, v)
	}
	d.encoded = binary.AppendUvarint(append(d.encoded, o.Key[shared:]...), uint64(n))
	d.ns, d.key = o.NS, append(d.key[:0], o.Key...)
}

// Owner returns what the pack is stored with.
func (d *Directory) Owner() Owner { return Owner{NS: PackNS, Key: d.encoded} }

// Members decodes the directory of a pack.
func Members(pack BlobID, directory []byte) (all []Owned, err error) {
	const op = "decode pack directory"
	d := refDecoder{b: directory}
	if f := d.byte(); f != directoryFormat && !d.bad {
		return nil, Errorf(KindUnknownFormat, op, "%s has format %d", pack, f)
	}
	var last Owner
	_, size := pack.InPack()
	for offset := 0; len(d.b) > 0 && !d.bad; {
		ns := last.NS ^ NS(d.uvarint())
		shared := d.uvarint()
		rest := d.uvarint()
		d.bad = d.bad || shared > uint64(len(last.Key)) || rest > uint64(len(d.b))
		if d.bad {
			break
		}
		last = Owner{NS: ns, Key: append(last.Key[:shared:shared], d.b[:rest]...)}
		d.b = d.b[rest:]
		n := d.uvarint()
		d.bad = d.bad || n == 0 || n > uint64(size-offset) || ns == PackNS
		all = append(all, Owned{last, pack.Member(offset), uint32(n)})
		offset += MemberRoom(int(n))
	}
	if d.bad || len(all) == 0 {
		return nil, &Error{Op: op, Kind: KindCorrupt, Resource: pack.String()}
	}
	return all, nil
}

// Repacker is a [Machine] whose small blobs the engine keeps in packs. It copies them there, and out of
// packs that are mostly dead, so the rows must be able to follow.
type Repacker interface {
	// Movable describes those of the blobs that Repack could switch now. Others get the zero value.
	Movable(rd Reader, key []byte, blobs []BlobID) ([]Movable, error)

	// Repack makes the rows that refer to some blobs of an owner refer to their copies, which are in
	// the class that Movable told. It lets go of each copy that comes too late.
	Repack(ctx context.Context, rows Rows, o Owner, class Class, copies []Copy) error
}

// Movable is a blob as its row has it, and the class that its copy is to be in.
type Movable struct {
	Ref
	Class Class
}

// Copy is a new blob with the bytes of an old one, written for the same owner.
type Copy struct {
	Of BlobID
	Placed
}
