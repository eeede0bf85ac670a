package control

import (
	"bytes"
	"context"
	"crypto/sha256"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/crypt"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// StartSnapshot makes a snapshot that blocks are put into. With a parent, of the
// same user, what is not put is as there, and it is encrypted likewise. If nothing is put
// for x.Timeout, it fails within minutes, and goes three days later.
func (s *Service) StartSnapshot(ctx context.Context, who string, parent catalog.SnapshotID, want Encrypt, x *machine.StartSnapshot) (*Snapshot, error) {
	x.Owner = who
	if err := s.checkKey(ctx, who, want); err != nil {
		return nil, err
	}
	x.Token = userToken(who, x.Token)
	if parent != (catalog.SnapshotID{}) {
		if err := s.checkParent(ctx, who, parent); err != nil {
			return nil, err
		}
		x.Parent = parent.Number
		made, err := s.families.StartSnapshot(ctx, parent.Family, x)
		if err != nil {
			return nil, about(parent, err)
		}
		return s.Snapshot(ctx, who, catalog.SnapshotID{Family: parent.Family, Number: made.Snapshot})
	}
	if err := (&machine.Attributes{Spec: machine.Spec{Size: x.Size}, Tags: x.Tags}).Check(); err != nil { // before there is a family
		return nil, err
	}
	var made machine.Created
	ns, err := s.inNewFamily(ctx, who, x.Token, func(ns store.NS) (err error) {
		if x.Encryption, err = s.encryption(ctx, ns, who, nil, want); err != nil {
			return err
		}
		made, err = s.families.StartSnapshot(ctx, ns, x)
		return err
	})
	if err != nil {
		return nil, err
	}
	return s.Snapshot(ctx, who, catalog.SnapshotID{Family: ns, Number: made.Snapshot})
}

// checkParent refuses a parent that is not the user's, or that is plain while nothing new
// of his may be.
func (s *Service) checkParent(ctx context.Context, who string, id catalog.SnapshotID) error {
	parent, err := s.own(ctx, who, id)
	if err != nil || parent.Encryption.On() {
		return err
	}
	always, err := s.EncryptByDefault(ctx, who)
	if err == nil && always.On {
		err = &store.Error{Op: "start snapshot", Kind: store.KindInvalid, Reason: machine.ReasonEncryption, Resource: id.String(), Hint: "the parent snapshot is not encrypted, but encryption by default is on; start without a parent"}
	}
	return err
}

// BlockBuffer returns a buffer of [machine.BlockSize] for PutBlock. Give it back
// with FreeBlock.
func (s *Service) BlockBuffer() []byte { return s.store.Buffer(machine.BlockSize) }

// ChunkBuffer returns a buffer of [machine.ChunkSize] for PutChunk. Give it back with
// FreeBlock.
func (s *Service) ChunkBuffer() []byte { return s.store.Buffer(machine.ChunkSize) }

// FreeBlock gives a buffer back.
func (s *Service) FreeBlock(p []byte) { s.store.FreeBuffer(p) }

// PutBlock stores a block of a snapshot that was started. The last put of an index
// counts. p is from [Service.BlockBuffer] and must not be written to again.
func (s *Service) PutBlock(ctx context.Context, who string, id catalog.SnapshotID, index uint32, p []byte) error {
	snap, err := s.filling(ctx, who, id)
	if err != nil {
		return err
	}
	if err := checkIndex(snap, index); err != nil {
		return err
	}
	return s.putPages(ctx, snap, index/chunkBlocks, p, []machine.Run{{Page: int(index%chunkBlocks) * blockPages, Pages: blockPages}})
}

// PutChunk stores a chunk of a snapshot that was started: p, of [machine.ChunkSize]. Its
// pages of zeroes take no space, and its blocks of zeroes are not put. p is used up, and
// must be from [Service.ChunkBuffer].
func (s *Service) PutChunk(ctx context.Context, who string, id catalog.SnapshotID, chunk uint32, p []byte) error {
	snap, err := s.filling(ctx, who, id)
	if err != nil {
		return err
	}
	if err := checkIndex(snap, chunk*chunkBlocks); err != nil {
		return err
	}
	p, runs := squeeze(p)
	if len(runs) == 0 {
		return nil
	}
	return s.putPages(ctx, snap, chunk, p, runs)
}

// squeeze moves the pages of a chunk that are not zeroes together, and says where they
// belong.
func squeeze(p []byte) (rest []byte, runs []machine.Run) {
	kept := 0
	for page := range machine.ChunkPages {
		b := p[page*machine.PageSize:][:machine.PageSize]
		if b[0] == 0 && bytes.Equal(b[1:], b[:len(b)-1]) {
			continue
		}
		if last := len(runs) - 1; last >= 0 && runs[last].Page+runs[last].Pages == page {
			runs[last].Pages++
		} else {
			runs = append(runs, machine.Run{Page: page, Pages: 1, Off: kept})
		}
		if kept != page {
			copy(p[kept*machine.PageSize:], b)
		}
		kept++
	}
	return p[:kept*machine.PageSize], runs
}

// putPages stores pages of one chunk, and lets the runs name them.
func (s *Service) putPages(ctx context.Context, snap *Snapshot, chunk uint32, p []byte, runs []machine.Run) error {
	pages, err := crypt.Open(ctx, s.keys, snap.ID.Family, &snap.Encryption)
	if err != nil {
		return err
	}
	places := make([]crypt.Run, len(runs))
	for i, r := range runs {
		places[i] = crypt.Run{At: r.Off, Pages: r.Pages, Place: int64(chunk)*machine.ChunkPages + int64(r.Page)}
	}
	placed, err := pages.Put(ctx, s.store, snap.ID.Family, store.ClassStandard, p, places)
	if err != nil {
		return err
	}
	for i := range runs {
		runs[i].Blob = placed.Ref
	}
	_, err = s.families.Flush(ctx, snap.ID.Family, &machine.Flush{
		Branch: snap.Branch, Blobs: []store.Placed{placed}, Chunks: []machine.ChunkRuns{{Chunk: chunk, Runs: runs}},
	})
	return about(snap.ID, err)
}

// filling returns a snapshot that blocks can be put into.
func (s *Service) filling(ctx context.Context, who string, id catalog.SnapshotID) (*Snapshot, error) {
	snap, err := s.own(ctx, who, id)
	if err == nil && snap.State != machine.SnapshotPending {
		err = &store.Error{Op: "put block", Kind: store.KindConflict, Reason: machine.ReasonState, Resource: id.String(), Hint: "the snapshot is complete, or timed out waiting for blocks"}
	}
	return snap, err
}

// CompleteSnapshot closes a snapshot that was started, if as many blocks were put as
// the client says and, unless sum is nil, the SHA-256 of their SHA-256 sums, in the
// order of their indexes, is sum. Repeated, it answers the same.
func (s *Service) CompleteSnapshot(ctx context.Context, who string, id catalog.SnapshotID, blocks int, sum []byte) (*Snapshot, error) {
	snap, err := s.own(ctx, who, id)
	if err != nil || snap.State == machine.SnapshotCompleted {
		return snap, err
	}
	if snap, err = s.filling(ctx, who, id); err != nil {
		return nil, err
	}
	got, all := 0, sha256.New()
	err = s.eachPut(ctx, snap, func(index uint32) error {
		got++
		if sum == nil {
			return nil
		}
		p := s.BlockBuffer()
		defer s.FreeBlock(p)
		if err := s.readBlock(ctx, snap, machine.Target{Branch: snap.Branch}, index, p); err != nil {
			return err
		}
		one := sha256.Sum256(p)
		all.Write(one[:])
		return nil
	})
	switch {
	case err != nil:
		return nil, about(id, err)
	case got != blocks:
		return nil, store.Errorf(store.KindInvalid, "complete snapshot", "%d blocks were uploaded, not %d", got, blocks)
	case sum != nil && !bytes.Equal(all.Sum(nil), sum):
		return nil, store.Errorf(store.KindInvalid, "complete snapshot", "the checksum does not match the uploaded blocks")
	}
	row, err := s.families.CompleteSnapshot(ctx, id.Family, id.Number)
	return &Snapshot{id, *row}, about(id, err)
}

// PutBlocks returns up to max blocks that were put into a snapshot that is not complete,
// from an index on. Ask again from Next while More.
func (s *Service) PutBlocks(ctx context.Context, who string, id catalog.SnapshotID, from uint32, max int) (*machine.Blocks, error) {
	snap, err := s.filling(ctx, who, id)
	if err != nil {
		return nil, err
	}
	p, err := s.put(ctx, snap, from, max)
	return p, about(id, err)
}

// put returns blocks that are not the parent's.
func (s *Service) put(ctx context.Context, snap *Snapshot, from uint32, max int) (*machine.Blocks, error) {
	return s.families.ChangedBlocks(ctx, snap.ID.Family, machine.Target{Snapshot: snap.Source}, machine.Target{Branch: snap.Branch}, from, max)
}

// eachPut calls f for the blocks that were put into a snapshot, in order.
func (s *Service) eachPut(ctx context.Context, snap *Snapshot, f func(index uint32) error) error {
	from := uint32(0)
	for more := true; more; {
		p, err := s.put(ctx, snap, from, machine.MaxBlocks)
		if err != nil {
			return err
		}
		for _, b := range p.Blocks {
			if err := f(b.Index); err != nil {
				return err
			}
		}
		from, more = p.Next, p.More
	}
	return nil
}
