package catalog

import (
	"context"
	"math"
	"strings"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Space returns what is at a path of a filesystem, with all below it, and the limit that a
// directory has. It costs a look-up for each part of the path, however much there is. A
// symbolic link is not followed.
func (c *Catalog) Space(ctx context.Context, f *Filesystem, path string) (machine.Space, error) {
	rows := c.Rows(f)
	at, err := locate(ctx, rows, path)
	if err != nil {
		return machine.Space{}, err
	}
	if at.Type != machine.TypeDir {
		return machine.Space{Used: machine.Usage{Bytes: at.Mapped, Inodes: 1}}, nil
	}
	s, err := rows.Space(ctx, at.Ino)
	s.Used.Inodes++
	return *s, err
}

// Limit changes how much there may be below a directory; below "/", in the filesystem. f is
// given what the limit is. What is there already stays.
func (c *Catalog) Limit(ctx context.Context, fs *Filesystem, path string, f func(*machine.Usage)) error {
	rows := c.Rows(fs)
	at, err := locate(ctx, rows, path)
	if err != nil {
		return err
	}
	s, err := rows.Space(ctx, at.Ino)
	if err != nil {
		return err
	}
	f(&s.Limit)
	return rows.SetLimit(ctx, &machine.SetLimit{Dir: at.Ino, Limit: s.Limit})
}

// LimitUser changes how much the files of a user may take, as Limit does.
func (c *Catalog) LimitUser(ctx context.Context, fs *Filesystem, uid uint32, f func(*machine.Usage)) error {
	rows := c.Rows(fs)
	page, err := rows.Users(ctx, uid, 1)
	if err != nil {
		return err
	}
	limit := machine.Usage{}
	if l := page.List; len(l) > 0 && l[0].UID == uid {
		limit = l[0].Limit
	}
	f(&limit)
	return rows.SetUserLimit(ctx, &machine.SetUserLimit{UID: uid, Limit: limit})
}

// Users lists who owns files in a filesystem or has a limit, by number.
func (c *Catalog) Users(ctx context.Context, fs *Filesystem) (all []machine.User, err error) {
	rows := c.Rows(fs)
	for from := uint32(0); ; {
		page, err := rows.Users(ctx, from, machine.MaxPage)
		if err != nil {
			return nil, err
		}
		all = append(all, page.List...)
		if n := len(page.List); n < machine.MaxPage || page.List[n-1].UID == math.MaxUint32 {
			return all, nil
		}
		from = all[len(all)-1].UID + 1
	}
}

// Directory returns the directory at a path.
func (c *Catalog) Directory(ctx context.Context, f *Filesystem, path string) (*machine.Attr, error) {
	at, err := locate(ctx, c.Rows(f), path)
	if err == nil && at.Type != machine.TypeDir {
		err = &store.Error{Op: "find directory", Kind: store.KindInvalid, Resource: path, Hint: "it is not a directory"}
	}
	return at, err
}

// PathOf returns where a directory is now. One that is gone is [store.KindNotFound].
func (c *Catalog) PathOf(ctx context.Context, f *Filesystem, dir machine.Ino) (string, error) {
	p := newPaths(c.Rows(f), 0)
	a, err := p.rows.Attr(ctx, dir)
	if err == nil && a.Links == 0 {
		err = store.Errorf(store.KindNotFound, "find directory", "%v has no name any more", dir)
	}
	if err != nil {
		return "", err
	}
	return p.of(ctx, dir)
}

// locate finds what is at a path.
func locate(ctx context.Context, rows *machine.Client, path string) (*machine.Attr, error) {
	at, err := rows.Attr(ctx, machine.Root)
	for name := range strings.SplitSeq(path, "/") {
		if err == nil && name != "" {
			at, err = rows.Lookup(ctx, &machine.Caller{}, at.Ino, name)
		}
	}
	return at, err
}
