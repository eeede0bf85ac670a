package fsm

import "github.com/cairn-storage/cairn/fileapi/machine"

func readStatus(_ *machine.AskStatus, v view) (machine.Wirer, error) {
	f, err := load[fsRec](v, machine.ColFS, machine.Root, nil, "filesystem row")
	if err == nil && f == nil {
		err = notMade()
	}
	if err != nil {
		return nil, err
	}
	return &machine.Status{Reaped: f.reaped, Ended: f.ended}, nil
}

func readHoldings(x *machine.AskHoldings, v view) (machine.Wirer, error) {
	out, seen := &machine.Holdings{}, 0
	counts := map[heldKind]*uint32{heldOpen: &out.Open, heldLock: &out.Locked, heldWait: &out.Waiting, heldLease: &out.Leased}
	return out, v.eachHeld(x.Session, heldOpen, func(k heldKind, _ machine.Ino) (bool, error) {
		if n := counts[k]; n != nil {
			*n++
		}
		seen++
		return seen == machine.MaxHoldings, nil
	})
}
