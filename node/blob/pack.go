package blob

import (
	"context"
	"slices"
	"sync"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// maxMembers bounds how many owners are asked about one pack.
const maxMembers = 128

// Pack collects small payloads for one blob. The zero value is empty. Free it.
type Pack struct {
	payload   []byte
	directory store.Directory
	members   []store.Ref // without ids
}

// Fits reports whether there is room for another payload of n bytes.
func (p *Pack) Fits(o store.Owner, n int) bool {
	return len(p.members) < maxMembers && len(p.payload)+n <= store.MaxPack && p.directory.Fits(o)
}

// Add copies a payload that fits, and returns its number.
func (p *Pack) Add(o store.Owner, parts ...[]byte) int {
	if p.payload == nil {
		p.payload = Buffer(store.MaxPack)[:0]
	}
	at := len(p.payload)
	for _, part := range parts {
		p.payload = append(p.payload, part...)
	}
	added := p.payload[at:]
	p.directory.Add(o, len(added))
	p.members = append(p.members, store.Ref{Len: uint32(len(added)), CRC: disk.CRC(added)})
	p.padTo(store.MemberRoom(len(p.payload)))
	return len(p.members) - 1
}

func (p *Pack) padTo(n int) {
	end := len(p.payload)
	p.payload = p.payload[:n]
	clear(p.payload[end:])
}

// Free gives the pack's memory back.
func (p *Pack) Free() { FreeBuffer(p.payload) }

// PutPack stores a pack, and returns the receipts of its members. It does not wait for space. The cluster
// must be at the version that has packs.
func (c *Client) PutPack(ctx context.Context, class store.Class, p *Pack) ([]store.Placed, error) {
	receipts, _, err := c.putPack(ctx, class, p)
	return receipts, err
}

// CanRepack reports whether a pack can now be stored with all its shards, and as safely as the topology allows.
func (c *Client) CanRepack(reserve bool) bool {
	t, err := c.current()
	if err != nil {
		return false
	}
	p, ok := placement.Select(t.policies, store.ClassStandard, store.MaxPack)
	ch := t.byPolicy[p.ID]
	return ok && (len(ch.normal) > 0 || reserve && ch.reserve != nil && len(ch.reserve.normal) > 0)
}

func (c *Client) putPack(ctx context.Context, class store.Class, p *Pack) (receipts []store.Placed, full bool, err error) {
	p.padTo((len(p.payload) + store.PackUnit - 1) &^ (store.PackUnit - 1))
	whole, full, err := c.put(ctx, p.directory.Owner(), class, p.payload)
	if err != nil {
		return nil, full, err
	}
	c.killpoint.At("pack/stored")
	c.stored(len(p.payload))
	offset := 0
	for _, m := range p.members {
		m.Blob = whole.Blob.Member(offset)
		receipts = append(receipts, store.Placed{Ref: m, Gen: whole.Gen, Missing: whole.Missing})
		offset += store.MemberRoom(int(m.Len))
	}
	return receipts, false, nil
}

// packNumbers makes the ids of packs unique: in each placement group, their second and number only grow.
type packNumbers struct {
	mu   sync.Mutex
	last map[placement.PGID]uint64 // second × PackNumbers + number
}

// maxPackAhead is how many seconds after now a pack may be dated.
const maxPackAhead = 5

var errNoPackID = store.Errorf(store.KindUnavailable, "put pack", "the cluster time has been set back; restart this node to have it pack again")

func (c *Client) newPackID(pg placement.PGID, size int) (store.BlobID, error) {
	now, n := uint64(c.second()), &c.packNumbers
	n.mu.Lock()
	defer n.mu.Unlock()
	next := max(now*store.PackNumbers, n.last[pg]+1)
	if next/store.PackNumbers > now+maxPackAhead {
		return store.BlobID{}, errNoPackID
	}
	n.last[pg] = next
	return store.MakeBlobID(uint32(pg), uint32(next/store.PackNumbers), c.writer, store.PackSeq(uint32(next%store.PackNumbers), size)), nil
}

// getMember is [Client.Get] for a member of a pack.
func (c *Client) getMember(ctx context.Context, ref store.Ref, off, n int) (*store.Bytes, error) {
	at, size := ref.Blob.InPack()
	b, err := c.Get(ctx, store.Ref{Blob: ref.Blob.Stored(), Len: uint32(size)}, at+off, n)
	if err != nil {
		return nil, err
	}
	return checked(b, ref)
}

// memberOwner finds a member in the directory of what its id names as its pack.
func memberOwner(id store.BlobID, pack store.Owner) (store.Owner, error) {
	if pack.NS == store.PackNS {
		members, err := store.Members(id.Stored(), pack.Key)
		if err != nil {
			return store.Owner{}, err
		}
		if i := slices.IndexFunc(members, func(m store.Owned) bool { return m.Blob == id }); i >= 0 {
			members[i].MemberLen = members[i].Len
			return members[i].Owner, nil
		}
	}
	return store.Owner{}, &store.Error{Op: "describe blob", Kind: store.KindNotFound, Resource: id.String()}
}
