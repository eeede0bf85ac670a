package fsm

import (
	"errors"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// A session that holds the delegation (write lease) of a directory predicts the results of
// operations there, and sends many of them in one [machine.Commit]. The inode numbers that it hands out
// are reserved first. So an operation that is rejected or lost shifts no other's number, and its
// own number never goes to another file.

// drawFiles reserves up to count numbers; fewer at the end of a block.
func (c *change) drawFiles(dir *inode, count uint32) (*machine.Numbers, error) {
	c.retireBlock(dir)
	first, err := c.fileNumber(dir)
	if err != nil {
		return nil, err
	}
	n := min(machine.Ino(max(count, 1)), machine.BlockMask+1-first&machine.BlockMask)
	dir.Next, dir.changed = first+n, true
	return &machine.Numbers{First: first, Count: uint32(n)}, nil
}

func applyDelegate(x *machine.Delegate, c *change) (machine.Wirer, error) {
	if s, err := c.snapshots(); err != nil || s.replica {
		return &machine.Delegated{}, err
	}
	dir, err := c.dir(x.Dir)
	if err != nil {
		return nil, err
	}
	if err := c.want(dir, true); err != nil || len(c.recalls) > 0 {
		c.recalls = nil
		return &machine.Delegated{}, err
	}
	if limit, err := c.anyLimit(x.Dir, x.UID); err != nil || limit.Inodes > 0 {
		return &machine.Delegated{}, err
	}
	if err := grantLease(&machine.Lease{Caller: x.Caller, Write: true}, c, dir); err != nil {
		return nil, err
	}
	files, err := c.drawFiles(dir, machine.FirstFiles)
	if err != nil {
		return nil, err
	}
	return &machine.Delegated{Granted: true, Dir: dir.Attr, Files: *files}, nil
}

// anyLimit returns the largest limits that apply to a user's files in a directory. A field is 0
// if no limit of that kind applies.
func (c *change) anyLimit(dir machine.Ino, uid uint32) (machine.Usage, error) {
	var limit machine.Usage
	if known, err := c.deltaOf(usageScope{uid: uid}); err != nil {
		return limit, err
	} else if known != nil {
		limit = known.limit
	} else {
		limit, err = c.limitsOf(usageScope{uid: uid})
		if err != nil {
			return limit, err
		}
	}
	for {
		if known, err := c.deltaOf(usageScope{dir: dir}); err != nil {
			return limit, err
		} else if known != nil {
			return limit.Larger(known.limit), nil
		}
		d, err := c.dir(dir)
		if err != nil {
			return machine.Usage{}, err
		}
		limit = limit.Larger(d.Limit)
		if dir == machine.Root || d.Links == 0 {
			return limit, nil
		}
		dir = d.Parent
	}
}

func applyReserveFiles(x *machine.ReserveFiles, c *change) (machine.Wirer, error) {
	dir, err := c.dir(x.Dir)
	if err == nil {
		err = c.settled(dir) // the sender of a Batch counts on the directory's next number
	}
	if err != nil {
		return nil, err
	}
	return c.drawFiles(dir, x.Count)
}

// account is what an operation is charged to.
type account struct {
	dir machine.Ino
	uid uint32
}

func applyCommit(x *machine.Commit, c *change) (machine.Wirer, error) {
	limited, checked := x.Quota, map[account]bool{}
	done, err := eachPart(&x.Batch, c, func(p *machine.Part) (uint64, error) {
		version, err := commitPart(x, c, p)
		if errors.Is(err, errLent) && len(x.Parts) > 1 { // a recall would keep the rows of earlier parts
			err = machine.Refuse(store.KindConflict, machine.ReasonRecall, "%v", c.recalls[0].Ino)
		}
		if err != nil || limited {
			return version, err
		}
		a, err := accountOfPart(p, c)
		if err != nil || checked[a] {
			return version, err
		}
		limit, err := c.anyLimit(a.dir, a.uid)
		limited, checked[a] = limit != machine.Usage{}, true
		return version, err
	})
	if err != nil {
		return nil, err
	}
	return &machine.Committed{Batched: *done, Limited: limited}, nil
}

// commitPart applies one part. A Make takes the number that was reserved for it.
func commitPart(x *machine.Commit, c *change, p *machine.Part) (version uint64, err error) {
	m, ok := p.Command.(*machine.Make)
	if !ok || p.Ino == 0 {
		return applyPart(p, c, x.Session, x.Acknowledged)
	}
	if m.Type == machine.TypeDir {
		if _, err := applyPart(p, c, x.Session, x.Acknowledged); err != nil {
			return 0, err
		}
		made, err := c.inode(p.Ino)
		if err == nil {
			made.Next += machine.FirstFiles
		}
		return 0, err
	}
	dir, err := c.dir(m.Dir)
	if err != nil {
		return 0, err
	}
	if err := c.reservedFile(dir, p.Ino); err != nil {
		return 0, err
	}
	next := dir.Next
	defer func() { dir.Next = next }()
	dir.Next = p.Ino
	return applyPart(p, c, x.Session, x.Acknowledged)
}

// reservedFile checks the number of a new file: the directory is past it, and no inode has it.
func (c *change) reservedFile(dir *inode, n machine.Ino) error {
	if n&machine.BlockMask == 0 || n <= dir.Ino || n >= dir.Next {
		return machine.Refuse(store.KindInvalid, machine.ReasonArgument, "%v for a file in %v", n, dir.Ino)
	}
	_, err := c.inode(n)
	switch {
	case err == nil:
		return machine.Refuse(store.KindConflict, machine.ReasonVersion, "%v, which is there", n)
	case store.ReasonOf(err) == machine.ReasonStale:
		return nil
	}
	return err
}

// accountOfPart returns the directory and the user that a part was charged to.
func accountOfPart(p *machine.Part, c *change) (account, error) {
	var n machine.Ino
	switch x := p.Command.(type) {
	case *machine.Make:
		return account{x.Dir, x.UID}, nil
	case *machine.Remove:
		return account{x.Dir, x.UID}, nil
	case *machine.Rename:
		return account{x.ToDir, x.UID}, nil
	case *machine.Write:
		n = x.Ino
	case *machine.SetAttr:
		n = x.Ino
	}
	i, err := c.inode(n)
	if err != nil {
		return account{}, err
	}
	if i.Type == machine.TypeDir {
		return account{i.Ino, i.UID}, nil
	}
	return account{i.Parent, i.UID}, nil
}
