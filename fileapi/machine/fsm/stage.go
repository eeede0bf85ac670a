package fsm

import (
	"slices"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// xattrNote has the note of a stage.
const xattrNote = "trusted.cairn.stage"

func applyStage(x *machine.Stage, c *change) (machine.Wirer, error) {
	c.who = x.User()
	root, err := c.dir(machine.Root)
	if err != nil {
		return nil, err
	}
	if _, err := c.filesystem(); err != nil {
		return nil, err
	}
	n, err := bornInode(&machine.Make{Caller: *c.who, Type: machine.TypeDir, Mode: 0o700}, c, root)
	if err != nil {
		return nil, err
	}
	n.Links = 0
	n.Flags = n.Flags | machine.FlagStage | machine.FlagXattr
	n.Plain = false
	c.charge(machine.Root, 0, 1)
	c.chargeUser(n.UID, 0, 1)
	c.put(machine.ColXattr, n.Ino, []byte(xattrNote), &machine.ValueRec{Value: x.Note})
	id := &machine.StageID{End: c.at + store.Time(x.Keep), Dir: n.Ino}
	c.put(machine.ColOrphan, c.layout.Region(n.Ino), id.Row(), &mark{})
	return id, nil
}

func applyUnstage(x *machine.Unstage, c *change) (machine.Wirer, error) {
	if _, err := c.filesystem(); err != nil {
		return nil, err
	}
	return nil, c.unstage(x.StageID)
}

// unstage lets a stage wait for its end like what has lost its name. It takes no more files.
func (c *change) unstage(id machine.StageID) error {
	n, err := c.inode(id.Dir)
	if err != nil {
		return err
	}
	r, err := load[mark](c.view, machine.ColOrphan, c.layout.Region(id.Dir), id.Row(), "orphan row")
	if err != nil {
		return err
	}
	if r == nil || n.Flags&machine.FlagStage == 0 {
		return machine.NoStage(id)
	}
	n.Flags &^= machine.FlagStage
	n.changed = true
	c.delete(machine.ColOrphan, c.layout.Region(id.Dir), id.Row())
	c.put(machine.ColOrphan, c.layout.Region(id.Dir), machine.BE64(0, uint64(id.Dir)), &mark{})
	return nil
}

// clear takes a step in emptying a directory without a name.
func (c *change) clear(d *inode) error {
	var gone []*place
	err := c.walk(machine.ColEntry, d.Ino, nil, func(suffix, value []byte) (bool, error) {
		p := &place{dir: d, name: string(suffix), EntryRec: &machine.EntryRec{}}
		gone = append(gone, p)
		return len(gone) == stepHeld, machine.DecodeRow(value, p.EntryRec, "entry row")
	})
	for _, p := range gone {
		if err != nil {
			return err
		}
		var n *inode
		n, err = c.inode(p.Ino)
		if err == nil {
			err = c.leave(p)
		}
		if err == nil {
			n.Links, n.changed = 0, true
			c.recharge(n, machine.Root)
			c.put(machine.ColOrphan, c.layout.Region(n.Ino), machine.BE64(0, uint64(n.Ino)), &mark{})
		}
	}
	return err
}

func readStages(x *machine.AskStages, v view) (machine.Wirer, error) {
	out := &machine.Stages{}
	seen := 0
	size := 0
	err := v.eachIndexed(machine.ColOrphan, x.From.Row(), func(suffix, _ []byte) (bool, error) {
		id := machine.StageID{End: store.Time(suffix64(suffix, 0)), Dir: machine.InoOf(suffix[8:])}
		seen++
		if len(out.List) == int(x.Max) || seen > machine.StepPaths || size > machine.PageBytes {
			out.Next = &id
			return true, nil
		}
		n, err := v.inode(id.Dir)
		if err != nil || n.Flags&machine.FlagStage == 0 {
			return err != nil, err
		}
		r, err := load[machine.ValueRec](v, machine.ColXattr, id.Dir, []byte(xattrNote), "attribute row")
		if err != nil || r == nil {
			return true, err
		}
		size += len(r.Value)
		out.List = append(out.List, machine.Staged{StageID: id, Since: store.Time(n.Btime / 1e6), Note: slices.Clone(r.Value)})
		return false, nil
	})
	return out, err
}
