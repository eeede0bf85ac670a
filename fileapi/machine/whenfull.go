package machine

import (
	"slices"

	"github.com/cairn-storage/cairn/store"
)

// runsWhenFull reports whether a command that is not marked as freeing runs while the
// metadata disks are full all the same: because mounting, reading, truncating or deleting
// needs it, or because it only changes a row in place.
func runsWhenFull(cmd []byte) bool {
	switch _, op := open(cmd); op {
	case opOpenSession, opLease, opReserve, opReserveIn, opSetAttr, opRename, opSetLimit, opSetUserLimit, opCompact, opMoveChunk:
		return true
	case opBatch, opCommit, opShift, opSetXattr:
		s, err := ReadCommand(cmd)
		return err == nil && addsNothing(s.body)
	}
	return false
}

func addsNothing(command any) bool {
	switch x := command.(type) {
	case *Remove, *Rename, *SetAttr:
		return true
	case *Shift:
		return !x.Insert
	case *SetXattr:
		return x.Remove
	case *Commit:
		return addsNothing(&x.Batch)
	case *Batch:
		return !slices.ContainsFunc(x.Parts, func(p Part) bool { return !addsNothing(p.Command) })
	}
	return false
}

// AsksSpace reports whether a query is that of [Client.SpaceAt], or of [Client.Space] outside a snapshot.
func AsksSpace(query []byte) bool {
	c, op := open(query)
	if op != querySpace {
		return op == querySpaceAt
	}
	var x askSpace
	x.wire(c)
	return !x.Dir.Past()
}

// LimitSpace returns the reply to a query of [Client.Space] with a limit that leaves at
// most writable bytes.
func LimitSpace(reply []byte, writable uint64) ([]byte, error) {
	var s Space
	if err := decode(reply, &s, store.KindInternal, "usage"); err != nil {
		return nil, err
	}
	most := max(s.Used.Bytes+writable, 1) // 0 would mean no limit
	if s.Limit.Bytes == 0 || s.Limit.Bytes > most {
		s.Limit.Bytes = most
	}
	return encode(&s), nil
}
