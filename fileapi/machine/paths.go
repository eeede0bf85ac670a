package machine

import "github.com/cairn-storage/cairn/internal/wire"

// ListPaths asks for what is below a directory, at any depth, in the byte order of paths. A
// directory's path ends in "/", so that a comes as a/, behind a-b and before a0, with all that
// is in it. Listed are files, and directories that are there for themselves. Paths that are no
// UTF-8 or longer than MaxPath are left out, and links and devices too.
type ListPaths struct {
	By
	Dir    Ino
	From   string // paths before this one are left out
	Prefix string // and those that do not begin so
	// Delimiter rolls up the paths that have it behind the prefix: all that are the same up to
	// there become one group.
	Delimiter string
	Max       uint32 // 1 to MaxPage
}

// Listed is a file or directory of a listing, or a group, which has a Path only.
type Listed struct {
	Path  string
	Group bool
	State
	Size  uint64
	Mtime int64
	Tag   string
}

// Paths are a page of a listing.
type Paths struct {
	List []Listed
	Next string // where to go on; empty: there is no more
}

func (l *Paths) Wire(c *wire.Coder) {
	wire.List(c, &l.List, MaxPage, func(x *Listed) {
		c.Str(&x.Path, MaxPath)
		c.Bool(&x.Group)
		x.State.Wire(c)
		wire.Uvarint(c, &x.Size)
		wire.U64(c, &x.Mtime)
		c.Str(&x.Tag, MaxTag)
	})
	c.Str(&l.Next, MaxText)
}

type AskPaths struct{ ListPaths }

func (x *AskPaths) Wire(c *wire.Coder) {
	x.By.Wire(c)
	wire.Uvarint(c, &x.Dir)
	for _, s := range []*string{&x.From, &x.Prefix, &x.Delimiter} {
		c.Str(s, MaxText)
	}
	wire.Upto(c, &x.Max, MaxPage)
}

// Behind returns the first string behind all that begin with prefix; empty: there is none.
func Behind(prefix string) string {
	for i := len(prefix) - 1; i >= 0; i-- {
		if prefix[i] != 0xFF {
			return prefix[:i] + string([]byte{prefix[i] + 1})
		}
	}
	return ""
}
