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
// For a directory that was removed or is in a snapshot, it reports on top.
func (c *Client) SpaceAt(ctx context.Context, dir, top Ino) (*Space, error) {
	if dir == Root || dir.Past() || top.Past() {
		return c.Space(ctx, top)
	}
	var s Space
	err := c.ask(ctx, dir, QuerySpaceAt, &AskSpaceAt{dir, top}, &s)
	if store.ReasonOf(err) == ReasonStale || store.ReasonOf(err) == ReasonAccess {
		return c.Space(ctx, top)
	}
	return &s, err
}

type AskSpaceAt struct{ Dir, Top Ino }

func (x *AskSpaceAt) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Dir)
	wire.Uvarint(c, &x.Top)
}

// AsksSpace reports whether a query is that of [Client.SpaceAt], or of [Client.Space] outside a snapshot.
func AsksSpace(query []byte) bool {
	c, op := OpenMessage(query)
	if op != QuerySpace {
		return op == QuerySpaceAt
	}
	var x AskSpace
	x.Wire(c)
	return !x.Dir.Past()
}

// LimitSpace returns the reply to a query of [Client.Space] with a limit that leaves at
// most writable bytes.
func LimitSpace(reply []byte, writable uint64) ([]byte, error) {
	var s Space
	if err := decode(reply, &s, store.KindInternal, "usage"); err != nil {
		return nil, err
	}
	s.Leave(writable)
	return Encode(&s), nil
}

// Leave lowers the limit so that at most writable bytes are free.
func (s *Space) Leave(writable uint64) {
	most := max(s.Used.Bytes+writable, 1) // 0 would mean no limit
	if s.Limit.Bytes == 0 || s.Limit.Bytes > most {
		s.Limit.Bytes = most
	}
}
