package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func readTrash(x *machine.AskTrash, v view) (machine.Wirer, error) {
	return v.trashPage(nil, nil, machine.LastNameRow(x.After, x.Ino+1), int(x.Max), false)
}

func readRemovals(x *machine.AskRemovals, v view) (machine.Wirer, error) {
	end := v.rd.RangeEnd()
	out, err := v.trashPage(x.Start.Key(), end, x.From, int(x.Max), true)
	if err == nil && len(end) > 0 {
		out.Next = machine.InoOf(end)
	}
	return out, err
}

// trashPage lists the regions with keys from lower to upper.
func (v view) trashPage(lower, upper, from []byte, most int, detailed bool) (*machine.Trash, error) {
	t, err := v.trashTime()
	if err != nil {
		return nil, err
	}
	out := &machine.Trash{Keep: t.keep, End: true, Emptied: t.emptied, Detailed: detailed}
	size := 0
	return out, v.mergeRegions(machine.ColTrash, lower, upper, from, func(suffix, value []byte) (bool, error) {
		if len(out.List) == most || size > machine.PageBytes {
			out.End = false
			return true, nil
		}
		var r trashRec
		if err := machine.DecodeRow(value, &r, "trash row"); err != nil {
			return true, err
		}
		x := machine.Removal{Removed: store.Time(suffix64(suffix, 0)), Dir: r.dir, Name: r.name, Link: isLinkRow(suffix)}
		if t.over(x.Removed) || x.Link && !detailed {
			return false, nil
		}
		n, err := v.inode(machine.InoOf(suffix[8:]))
		if x.Link && store.ReasonOf(err) == machine.ReasonStale { // it was freed while there was no trash
			return false, nil
		}
		if err != nil {
			return true, err
		}
		x.Attr = n.Attr
		if r.how != nil {
			x.Circumstances = *r.how
		}
		size += 128 + len(x.Name) + len(n.Target)
		out.List = append(out.List, x)
		return false, nil
	})
}

func readLent(x *machine.AskLent, v view) (machine.Wirer, error) {
	out := &machine.LentPage{}
	from := heldSuffix(nobodys, heldLease, x.From)
	return out, v.eachIndexed(machine.ColHeld, from, heldBy(nobodys, func(_ heldKind, n machine.Ino) (bool, error) {
		if n == n.Home() {
			out.Dirs = append(out.Dirs, n)
		}
		return len(out.Dirs) == machine.MaxPage, nil
	}))
}
