package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// WriteAttr is a Write and then a SetAttr of the same file in the same session, both or
// neither: whoever unpacks a file does one behind the other. It does not set the size.
type WriteAttr struct {
	Write
	Then SetAttr
}

func (x *WriteAttr) wire(c *wire.Coder) {
	x.Write.wire(c)
	x.Then.wire(c)
}

func (x *WriteAttr) apply(c *change) (wirer, error) {
	if x.Then.Set&SetSize != 0 {
		return nil, refuse(store.KindInvalid, ReasonArgument, "size of %v", x.Ino)
	}
	r, err := x.Write.apply(c)
	if err != nil {
		return nil, err
	}
	x.Then.Ino, x.Then.Session = x.Ino, x.Session
	c.who = x.Then.caller()
	a, err := x.Then.apply(c)
	if err != nil {
		return nil, err
	}
	out := r.(*Written)
	out.Attr = *a.(*Attr)
	return out, nil
}
