package filebucket

import (
	"context"
	"strings"

	"github.com/cairn-storage/cairn/fileapi/machine"
	objects "github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// List implements [objectapi.Objects]. A page that takes more than one step is made of the
// tree at several moments.
func (b *bucket) List(ctx context.Context, _ store.NS, l objects.List) (*objects.ListPage, error) {
	page := &objects.ListPage{}
	x := machine.ListPaths{By: b.at.By, Dir: b.at.Dir, From: from(&l), Prefix: l.Prefix, Delimiter: l.Delimiter}
	for n := 0; l.Max > 0; {
		x.Max = uint32(l.Max - n + 1) // one more tells whether there is more
		got, err := b.rows.ListPaths(ctx, &x)
		if err != nil {
			return nil, refused(err)
		}
		for i := range got.List {
			if uploading(&got.List[i]) {
				continue
			}
			if n++; n > l.Max {
				page.More = true
				return page, nil
			}
			page.Next = got.List[i].Path
			add(page, &got.List[i])
		}
		if x.From = got.Next; x.From == "" {
			break
		}
	}
	return page, nil
}

// from returns where a listing begins that leaves out what After says.
func from(l *objects.List) string {
	if l.After == "" {
		return ""
	}
	if rest, ok := strings.CutPrefix(l.After, l.Prefix); ok && l.Delimiter != "" {
		if i := strings.Index(rest, l.Delimiter); i >= 0 && i+len(l.Delimiter) == len(rest) {
			return machine.Behind(l.After)
		}
	}
	return l.After + "\x00"
}

func add(page *objects.ListPage, x *machine.Listed) {
	if x.Group {
		page.Prefixes = append(page.Prefixes, x.Path)
		return
	}
	r := record(x.State, x.Size, x.Mtime, x.Tag)
	if strings.HasSuffix(x.Path, "/") {
		r = directoryRecord(x.State, x.Mtime)
	}
	page.Entries = append(page.Entries, objects.Entry{
		Key: x.Path, Size: r.Size, Modified: r.Modified, MD5: r.MD5, Parts: r.Parts, Override: r.Override,
		Algorithm: r.Checksum.Algorithm, Type: r.Checksum.Type,
	})
}
