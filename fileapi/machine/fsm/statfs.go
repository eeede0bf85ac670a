package fsm

import "github.com/cairn-storage/cairn/fileapi/machine"

func readSpaceAt(x *machine.AskSpaceAt, v view) (machine.Wirer, error) {
	at := x.Dir
	inside, err := v.dirBelow(at, x.Top)
	if err != nil {
		return nil, err
	}
	if !inside { // it was moved out of the mounted directory
		at = x.Top
	}
	var bytes, inodes gauge
	for {
		d, err := v.inode(at)
		if err != nil {
			return nil, err
		}
		if at == x.Top || d.Limit != (machine.Usage{}) {
			used, err := v.usageBelow(d)
			if err != nil {
				return nil, err
			}
			bytes.add(used.Bytes, d.Limit.Bytes, at == x.Top)
			inodes.add(used.Inodes, d.Limit.Inodes, at == x.Top)
		}
		if at == machine.Root {
			return &machine.Space{Used: machine.Usage{Bytes: bytes.used, Inodes: inodes.used}, Limit: machine.Usage{Bytes: bytes.limit, Inodes: inodes.limit}}, nil
		}
		at = d.Parent
	}
}

// gauge is the usage and the limit of bytes or of inodes, collected from a directory upwards.
type gauge struct {
	used, limit uint64
	chosen      bool // used is that of the directory to report on
}

func (g *gauge) add(used, limit uint64, top bool) {
	switch {
	case !g.chosen && (limit != 0 || top):
		*g = gauge{used, limit, true}
	case limit != 0:
		free := limit - min(used, limit)
		most := max(g.used+free, 1) // 0 would mean no limit
		if g.limit == 0 || most < g.limit {
			g.limit = most
		}
	}
}
