package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Direct announces that records of the volume's journal name blobs that no row refers to
// yet: none that was created before Since, on the scale of [store.BlobID.Created]. That
// must be true of every record that is not flushed, now and until the next Direct. These
// blobs are kept for whoever replays the journal, however late.
type Direct struct {
	Branch Branch
	Epoch  uint64
	Since  uint32
}

func (x *Direct) wire(c *wire.Coder) {
	wire.U32(c, &x.Branch)
	wire.U64(c, &x.Epoch)
	wire.U32(c, &x.Since)
}

func (x *Direct) apply(c *change) (wirer, error) {
	if _, err := c.owned(x.Branch, x.Epoch); err != nil {
		return nil, err
	}
	c.put(colDirect, x.Branch.suffix(), &directRec{x.Since})
	return nil, nil
}

// directRec is the last Direct of a volume.
//
// Format 1: u8 format | u32 since.
type directRec struct{ since uint32 }

func (r *directRec) wire(c *wire.Coder) { wire.U32(c, &r.since) }

var _ store.Keeper = (*Machine)(nil)

// KeptKey returns the only key for which Keeps can be true.
func (*Machine) KeptKey() []byte { return Key }

// Keeps implements [store.Keeper]: a blob is kept as long as a journal that is not flushed
// may name it.
func (*Machine) Keeps(rd store.Reader, key []byte, blob store.BlobID) (kept bool, err error) {
	if string(key) != string(Key) {
		return false, nil
	}
	v := view{rd}
	err = v.walk(colDirect, nil, nil, func(suffix, value []byte) (bool, error) {
		rec := &directRec{}
		if err := decode(value, rec, store.KindCorrupt, "direct row"); err != nil || blob.Created() < rec.since {
			return false, err
		}
		b := Branch(suffix32(suffix, 0))
		r, err := v.branch(b)
		if err != nil {
			return false, err
		}
		flushed, err := v.journalFlushed(b, r)
		kept = r.owner != "" || !flushed
		return kept, err
	})
	return kept, err
}
