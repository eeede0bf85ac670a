package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// SpaceAt returns what statfs reports in a directory of a mount of the directory top. Bytes and inodes
// are each those of the nearest directory that limits them, or else of top. The limits are lowered
// if a directory further up, also above top, has less room.
//
// For a directory that was removed or is in a snapshot, it reports on top. So does a node of an older version.
func (c *Client) SpaceAt(ctx context.Context, dir, top Ino) (*Space, error) {
	if dir == Root || dir.Past() || top.Past() {
		return c.Space(ctx, top)
	}
	var s Space
	err := c.ask(ctx, dir, querySpaceAt, &askSpaceAt{dir, top}, &s)
	if store.Is(err, store.KindUnknownFormat) || store.ReasonOf(err) == ReasonStale || store.ReasonOf(err) == ReasonAccess {
		return c.Space(ctx, top)
	}
	return &s, err
}

type askSpaceAt struct{ Dir, Top Ino }

func (x *askSpaceAt) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Dir)
	wire.Uvarint(c, &x.Top)
}

func (x *askSpaceAt) read(v view) (wirer, error) {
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
		if at == x.Top || d.limit != (Usage{}) {
			used, err := v.usageBelow(d)
			if err != nil {
				return nil, err
			}
			bytes.add(used.Bytes, d.limit.Bytes, at == x.Top)
			inodes.add(used.Inodes, d.limit.Inodes, at == x.Top)
		}
		if at == Root {
			return &Space{Usage{bytes.used, inodes.used}, Usage{bytes.limit, inodes.limit}}, nil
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
