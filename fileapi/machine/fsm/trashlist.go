package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func readRemovals(q *machine.AskRemovals, v view) (machine.Wirer, error) {
	t, err := v.trashTime()
	if err != nil {
		return nil, err
	}
	out := &machine.Trash{Keep: t.keep, End: true, Emptied: t.emptied}
	end := v.rd.RangeEnd()
	if len(end) > 0 {
		out.Next = machine.InoOf(end)
	}
	size := 0
	return out, v.mergeRegions(machine.ColTrash, q.Start.Key(), end, q.From, func(suffix, value []byte) (bool, error) {
		if len(out.List) == int(q.Max) || size > machine.PageBytes {
			out.End = false
			return true, nil
		}
		var r trashRec
		if err := machine.DecodeRow(value, &r, "trash row"); err != nil {
			return true, err
		}
		x := machine.Removal{Removed: store.Time(suffix64(suffix, 0)), Dir: r.dir, Name: r.name, Link: isLinkRow(suffix)}
		if t.over(x.Removed) {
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
