package filebucket

import (
	"context"

	"github.com/cairn-storage/cairn/fileapi/machine"
	objects "github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

// found is what has the name that a key leads to.
type found struct {
	machine.State                 // 0: nothing
	object        *objects.Record // nil: it is no object, or not under this key
	file          *machine.File
}

// find looks a key up, with the map of a stretch if it is a file.
func (b *bucket) find(ctx context.Context, key string, off, length, suffix uint64) (f found, err error) {
	p, directory, err := b.pathOf(key)
	if err != nil {
		return f, nil // nothing can be there
	}
	f.file, err = b.rows.OpenPath(ctx, &machine.OpenPath{By: b.at.By, Path: p, Off: off, Len: length, Suffix: suffix})
	switch {
	case absent(err):
		return f, nil
	case err != nil:
		return f, refused(err)
	}
	f.State = machine.State{Ino: f.file.Ino, Data: f.file.Data}
	switch {
	case directory && f.file.Type == machine.TypeDir && !f.file.Implied:
		r := directoryRecord(f.State, f.file.Mtime)
		f.object = &r
	case !directory && f.file.Type == machine.TypeFile:
		r := record(f.State, f.file.Size, f.file.Mtime, f.file.Tag)
		r.Meta = metaOf(key, f.file.Xattrs)
		f.object = &r
	}
	return f, nil
}

// Head implements [objectapi.Objects].
func (b *bucket) Head(ctx context.Context, _ store.NS, key string) (*objects.Record, error) {
	f, err := b.find(ctx, key, 0, 0, 0)
	if err == nil && f.object == nil {
		err = objects.NoKey(key)
	}
	return f.object, err
}

// ObjectParts implements [objectapi.Objects]. Where a part ended is not known any more.
func (b *bucket) ObjectParts(ctx context.Context, ns store.NS, key string, _ objects.VersionID, _, _ int) (*objects.Record, []objects.Part, bool, error) {
	r, err := b.Head(ctx, ns, key)
	return r, nil, false, err
}

// Update implements [objectapi.Objects]: there are no tags to remove, and nothing can be set.
func (b *bucket) Update(ctx context.Context, ns store.NS, key string, u *objects.Update) (*objects.Record, error) {
	if u.Set != objects.AttrTags {
		return nil, s3err.Msg(s3err.NotImplemented, "This bucket is a directory of a filesystem, and its files have no such attribute.")
	}
	if _, err := xattrs(key, &u.Meta); err != nil {
		return nil, err
	}
	return b.Head(ctx, ns, key)
}

// ListVersions implements [objectapi.Objects]: a file has one.
func (b *bucket) ListVersions(ctx context.Context, ns store.NS, l objects.ListVersions) (*objects.VersionsPage, error) {
	page, err := b.List(ctx, ns, l.List)
	if err != nil {
		return nil, err
	}
	return page.AsVersions(), nil
}

// Put implements [objectapi.Objects].
func (b *bucket) Put(ctx context.Context, _ store.NS, key string, p *objects.Put) (*objects.Info, error) {
	r := &objects.Record{Meta: p.Meta, Size: p.Size, MD5: p.MD5, Checksum: objects.Checksum{Algorithm: p.Algorithm, Sum: p.Sum}}
	if p.Algorithm != 0 {
		r.Checksum.Type = fullObject
	}
	return b.put(ctx, key, r, p.Cond, &machine.Put{Data: p.Inline, Blobs: p.Placed, Home: b.at.Dir})
}

// CheckNew returns the error of a write that no directory can take, whatever is in it.
func CheckNew(key string, r *objects.Record) error {
	anywhere := &bucket{at: &Directory{}}
	return anywhere.describe(key, r, &machine.Put{})
}

// describe gives x the path and the attributes of the object r.
func (b *bucket) describe(key string, r *objects.Record, x *machine.Put) (err error) {
	if x.Path, x.Directory, err = b.newPath(key); err != nil {
		return err
	}
	if x.Xattrs, err = xattrs(key, &r.Meta); err != nil {
		return err
	}
	if x.Directory && r.Size > 0 {
		return s3err.Msg(s3err.InvalidRequest, `This bucket is a directory of a filesystem, and a key that ends in "/" is a directory, which has no content.`)
	}
	return nil
}

// put makes the object r of what x says about its bytes, if cond holds.
func (b *bucket) put(ctx context.Context, key string, r *objects.Record, cond objects.Cond, x *machine.Put) (*objects.Info, error) {
	err := b.describe(key, r, x)
	if err != nil {
		return nil, err
	}
	x.By, x.Tag = b.at.By, tagOf(r)
	var a *machine.Attr
	err = b.given(ctx, key, cond, 0, func(now machine.Expected) (err error) {
		x.Expected = now
		a, err = b.rows.Put(ctx, x)
		return err
	})
	if err != nil {
		return nil, refused(err)
	}
	made := record(machine.State{Ino: a.Ino, Data: a.Data}, uint64(r.Size), a.Mtime, x.Tag)
	return &objects.Info{Version: made.Version, Modified: made.Modified, Size: made.Size, ETag: made.ETag(), Checksum: made.Checksum}, nil
}

// given gives a command that expects what the condition was found to hold of, until that is
// still there.
func (b *bucket) given(ctx context.Context, key string, cond objects.Cond, stamp uint64, f func(machine.Expected) error) error {
	for {
		var now machine.Expected
		if cond != (objects.Cond{}) || stamp != 0 {
			there, err := b.find(ctx, key, 0, 0, 0)
			if err == nil {
				err = cond.Check(key, there.object)
			}
			if err == nil && stamp != 0 && (there.object == nil || there.object.Stamp() != stamp) {
				err = objects.Overtaken(key)
			}
			if err != nil {
				return err
			}
			now.State = &there.State
		}
		err := machine.Insist(ctx, func() error { return f(now) })
		if store.ReasonOf(err) != machine.ReasonVersion {
			return err
		}
	}
}

// Delete implements [objectapi.Objects].
func (b *bucket) Delete(ctx context.Context, _ store.NS, key string, r objects.Removal) (objects.Deleted, error) {
	p, directory, err := b.pathOf(key)
	if err != nil {
		return objects.Deleted{}, nil // nothing can be there
	}
	err = b.given(ctx, key, r.Cond, r.Stamp, func(now machine.Expected) error {
		return b.rows.Drop(ctx, &machine.Drop{By: b.at.By, Path: p, Expected: now, Directory: directory})
	})
	if absent(err) || store.Is(err, store.KindNotFound) && store.ReasonOf(err) == objects.ReasonKey {
		return objects.Deleted{}, nil
	}
	return objects.Deleted{Existed: err == nil}, refused(err)
}
