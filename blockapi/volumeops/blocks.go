package volumeops

import (
	"strconv"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/permit"
)

const (
	actionListBlocks = "ebs:ListSnapshotBlocks"
	actionReadBlock  = "ebs:GetSnapshotBlock"
	actionPutBlock   = "ebs:PutSnapshotBlock"
)

// Blocks lists up to most blocks of a snapshot that have data.
func (s *Service) Blocks(c *caller.Caller, name string, from uint32, most int) (*machine.Blocks, error) {
	x, err := s.onSnapshot(c.Reader(), actionListBlocks, name)
	if err != nil {
		return nil, err
	}
	return s.volumes.ChangedBlocks(c.Context(), c.Scope(), catalog.SnapshotID{}, x.ID, from, most)
}

// ChangedBlocks lists the blocks in which a snapshot differs from an earlier one, which may be empty.
func (s *Service) ChangedBlocks(c *caller.Caller, since, name string, from uint32, most int) (*machine.Blocks, error) {
	const action = "ebs:ListChangedBlocks"
	c.Performs(action)
	x, err := s.snapshot(c.Reader(), action, name)
	first := &control.Snapshot{}
	if err == nil && since != "" {
		first, err = s.snapshot(c.Reader(), action, since)
	}
	if err != nil {
		return nil, err
	}
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	return s.volumes.ChangedBlocks(c.Context(), c.Scope(), first.ID, x.ID, from, most)
}

// PutBlocks is [control.Service.PutBlocks].
func (s *Service) PutBlocks(c *caller.Caller, name string, from uint32, most int) (*machine.Blocks, error) {
	x, err := s.onSnapshot(c.Reader(), actionListBlocks, name)
	if err != nil {
		return nil, err
	}
	return s.volumes.PutBlocks(c.Context(), c.Scope(), x.ID, from, most)
}

// ReadBlock is [control.Service.ReadBlock].
func (s *Service) ReadBlock(c *caller.Caller, name string, index uint32, p []byte) error {
	x, err := s.onSnapshot(c.Reader(), actionReadBlock, name)
	if err != nil {
		return err
	}
	return s.volumes.ReadBlock(c.Context(), c.Scope(), x.ID, index, p)
}

// StartSnapshot begins a snapshot of an account that blocks are put into. It needs the new snapshot,
// and the parent, whose blocks it will show. parent may be empty.
func (s *Service) StartSnapshot(c *caller.Caller, owner, parent string, want control.Encrypt, x *machine.StartSnapshot) (*control.Snapshot, error) {
	const action = "ebs:StartSnapshot"
	c.Performs(action)
	keys := iam.Keys{}.Set("ebs:volumesize", strconv.FormatUint(uint64(x.Size), 10)).Set("ebs:description", x.Description)
	var base catalog.SnapshotID
	if parent != "" {
		keys.Set("ebs:parentsnapshot", permit.SnapshotARN(s.region, parent))
		found, err := s.snapshot(c.Reader(), action, parent, keys, permit.RequestTags(x.Tags))
		if err != nil {
			return nil, err
		}
		base = found.ID
	}
	if err := creation(c, action, permit.NewSnapshot(s.region, owner, x.Size).With(keys), x.Tags); err != nil {
		return nil, err
	}
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	return s.volumes.StartSnapshot(c.Context(), owner, base, want, x)
}

// PutBlock is [control.Service.PutBlock].
func (s *Service) PutBlock(c *caller.Caller, name string, index uint32, p []byte) error {
	x, err := s.onSnapshot(c, actionPutBlock, name)
	if err != nil {
		return err
	}
	return s.volumes.PutBlock(c.Context(), c.Scope(), x.ID, index, p)
}

// PutChunk is [control.Service.PutChunk]. read is called for the chunk if the caller is allowed.
func (s *Service) PutChunk(c *caller.Caller, name string, chunk uint32, read func() ([]byte, error)) error {
	x, err := s.onSnapshot(c, actionPutBlock, name)
	if err != nil {
		return err
	}
	p, err := read()
	if err != nil {
		return err
	}
	return s.volumes.PutChunk(c.Context(), c.Scope(), x.ID, chunk, p)
}

// CompleteSnapshot is [control.Service.CompleteSnapshot].
func (s *Service) CompleteSnapshot(c *caller.Caller, name string, blocks int, sum []byte) (*control.Snapshot, error) {
	x, err := s.onSnapshot(c, "ebs:CompleteSnapshot", name)
	if err != nil {
		return nil, err
	}
	return s.volumes.CompleteSnapshot(c.Context(), c.Scope(), x.ID, blocks, sum)
}
