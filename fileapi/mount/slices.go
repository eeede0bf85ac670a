package mount

import "github.com/cairn-storage/cairn/fileapi/machine"

// store makes slices of pieces. Little travels in the command; large pieces have blobs of
// their own, and small ones share some.
func (n *inode) store(x *machine.Write, batch []*piece) error {
	size, small := 0, 0
	for _, p := range batch {
		if size += n.fs.blobs.SmallSize(p.size); p.size < packBelow {
			small += p.size
		}
	}
	if size <= machine.MaxInline {
		for _, p := range batch {
			x.Slices = append(x.Slices, n.small(p))
		}
		return nil
	}
	k := packer{n: n, left: small}
	for _, p := range batch {
		s := machine.Slice{Off: p.off, Len: uint32(p.size)}
		if p.size < packBelow && small > p.size {
			s.Blob, s.At = k.add(p.bytes())
		} else {
			s.Blob = k.own(p)
		}
		x.Slices = append(x.Slices, s)
	}
	k.ship()
	var err error
	for _, u := range k.ups {
		<-u.done
		x.Blobs = append(x.Blobs, u.placed)
		if u.err != nil {
			err = u.err
		}
	}
	return err
}

// small returns a piece whose bytes travel in the command.
func (n *inode) small(p *piece) machine.Slice {
	return machine.Slice{Off: p.off, Len: uint32(p.size), Data: n.fs.blobs.SealSmall(p.bytes())}
}

// packer makes the blobs of one command.
type packer struct {
	n    *inode
	ups  []*upload
	left int    // bytes to be packed
	pack []byte // the blob that is being filled; nil: none
	blob int    // its number
}

// add copies bytes into a shared blob and returns its number and their place in it.
func (k *packer) add(b []byte) (blob int, at uint32) {
	if k.pack != nil && len(k.pack)+len(b) > maxPiece {
		k.ship()
	}
	if k.pack == nil {
		k.pack = k.n.fs.blobs.Buffer(min(k.left, maxPiece))[:0]
		k.blob = len(k.ups)
		k.ups = append(k.ups, nil)
	}
	at = uint32(len(k.pack))
	k.pack = append(k.pack, b...)
	k.left -= len(b)
	return k.blob, at
}

// ship stores the shared blob.
func (k *packer) ship() {
	if b := k.pack; b != nil {
		k.ups[k.blob] = k.n.fs.upload(k.n.no, b, func() { k.n.fs.blobs.FreeBuffer(b) })
		k.pack = nil
	}
}

// own gives a piece a blob of its own, if it has none.
func (k *packer) own(p *piece) int {
	if p.up == nil {
		k.n.mu.Lock()
		k.n.uploadLocked(p)
		k.n.mu.Unlock()
	}
	k.ups = append(k.ups, p.up)
	return len(k.ups) - 1
}
