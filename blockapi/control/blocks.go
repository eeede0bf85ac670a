package control

import (
	"context"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/crypt"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const (
	blockPages  = machine.BlockSize / machine.PageSize
	chunkBlocks = machine.ChunkSize / machine.BlockSize
)

// Blocks returns up to max blocks of a snapshot that have data, from an index on.
// Ask again from Next while More.
func (s *Service) Blocks(ctx context.Context, who string, id catalog.SnapshotID, from uint32, max int) (*machine.Blocks, error) {
	return s.ChangedBlocks(ctx, who, catalog.SnapshotID{}, id, from, max)
}

// ChangedBlocks is Blocks for those that differ between two snapshots of one
// lineage.
func (s *Service) ChangedBlocks(ctx context.Context, who string, first, second catalog.SnapshotID, from uint32, max int) (*machine.Blocks, error) {
	if _, err := s.Snapshot(ctx, who, second); err != nil {
		return nil, err
	}
	if first != (catalog.SnapshotID{}) {
		if _, err := s.Snapshot(ctx, who, first); err != nil {
			return nil, err
		}
		if first.Family != second.Family {
			return nil, &store.Error{Op: "compare snapshots", Kind: store.KindInvalid, Reason: machine.ReasonUnrelated, Resource: first.String() + " and " + second.String()}
		}
	}
	p, err := s.families.ChangedBlocks(ctx, second.Family, machine.Target{Snapshot: first.Number}, machine.Target{Snapshot: second.Number}, from, max)
	return p, about(second, err)
}

// ReadBlock fills p, of [machine.BlockSize], with a block of a snapshot; a larger p with
// those that follow, too. They must lie in one chunk.
func (s *Service) ReadBlock(ctx context.Context, who string, id catalog.SnapshotID, index uint32, p []byte) error {
	snap, err := s.Snapshot(ctx, who, id)
	if err != nil {
		return err
	}
	if err := checkIndex(snap, index); err != nil {
		return err
	}
	return about(id, s.readBlock(ctx, snap, machine.Target{Snapshot: id.Number}, index, p))
}

func checkIndex(snap *Snapshot, index uint32) error {
	if uint64(index)*machine.BlockSize >= uint64(snap.Size)<<30 {
		return &store.Error{Op: "find block", Kind: store.KindInvalid, Reason: machine.ReasonRuns, Resource: snap.ID.String(), Hint: "the index is beyond the snapshot's size"}
	}
	return nil
}

// readBlock reads what the rows name. Of a snapshot, or of blocks that are put into
// one, there is nothing in a journal.
func (s *Service) readBlock(ctx context.Context, snap *Snapshot, t machine.Target, index uint32, p []byte) error {
	pages, err := crypt.Open(ctx, s.keys, snap.ID.Family, &snap.Encryption)
	if err != nil {
		return err
	}
	defer s.store.Reading()()
	m, err := s.families.PageMap(ctx, snap.ID.Family, t, index/chunkBlocks, 1)
	if err != nil {
		return err
	}
	clear(p)
	first := int(index%chunkBlocks) * blockPages
	for _, c := range m.Chunks {
		for _, r := range c.Runs {
			from, to := max(r.Page, first), min(r.Page+r.Pages, first+len(p)/machine.PageSize)
			if from >= to {
				continue
			}
			place := int64(c.Chunk)*machine.ChunkPages + int64(from)
			run := crypt.Run{At: r.Off + from - r.Page, Pages: to - from, Place: place}
			if err := s.readRun(ctx, pages, r.Blob, run, p[(from-first)*machine.PageSize:]); err != nil {
				return err
			}
		}
	}
	return nil
}

// readRun reads pages of a blob to the beginning of p.
func (s *Service) readRun(ctx context.Context, pages crypt.Pages, ref store.Ref, r crypt.Run, p []byte) error {
	b, err := pages.Get(ctx, s.store, ref, r)
	if err != nil {
		return err
	}
	defer b.Release()
	for _, part := range b.Parts() {
		p = p[copy(p, part):]
	}
	return nil
}
