package filebucket

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/clustertime"
	objects "github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

// uploadKept is how long an upload may take. What is left of it then goes.
const uploadKept = 7 * 24 * time.Hour

// note is what a stage has to know of its upload. Its form is that of a [Directory].
type note struct {
	Bucket store.NS
	Key    string
	Upload objects.Upload
}

// uploadID names an upload by its stage: u64 when it ends | u64 its directory.
func uploadID(s machine.StageID) (id objects.UploadID) {
	binary.BigEndian.PutUint64(id[:], uint64(s.End))
	binary.BigEndian.PutUint64(id[8:], uint64(s.Dir))
	return id
}

func stageOf(id objects.UploadID) machine.StageID {
	return machine.StageID{End: store.Time(binary.BigEndian.Uint64(id[:])), Dir: machine.Ino(binary.BigEndian.Uint64(id[8:]))}
}

// CreateUpload implements [objectapi.Uploads].
func (b *bucket) CreateUpload(ctx context.Context, ns store.NS, key string, u *objects.Upload) (objects.UploadID, error) {
	_, directory, err := b.newPath(key)
	if err == nil && directory {
		err = badKey(`ends in "/", which is a directory`)
	}
	if err == nil {
		_, err = xattrs(key, &u.Meta)
	}
	if err != nil {
		return objects.UploadID{}, err
	}
	text, err := json.Marshal(&note{ns, key, *u})
	if err != nil {
		return objects.UploadID{}, err
	}
	id, err := b.rows.Stage(ctx, &machine.Stage{
		By: b.at.By, Keep: uint64(uploadKept.Milliseconds()), Note: append([]byte{directoryFormat}, text...),
	})
	return uploadID(id), refused(err)
}

// Upload implements [objectapi.Uploads].
func (b *bucket) Upload(ctx context.Context, ns store.NS, key string, id objects.UploadID) (*objects.Upload, error) {
	s, err := b.rows.StageNote(ctx, stageOf(id))
	if absent(err) {
		return nil, objects.NoUpload(key)
	}
	if err != nil {
		return nil, refused(err)
	}
	n, err := readNote(s)
	if err == nil && (n.Bucket != ns || n.Key != key) {
		err = objects.NoUpload(key)
	}
	if err != nil {
		return nil, err
	}
	return &n.Upload, nil
}

func readNote(s *machine.Staged) (*note, error) {
	n := &note{}
	err := decodeJSON(s.Note, n)
	n.Upload.Initiated = s.Since
	return n, err
}

// Abort implements [objectapi.Uploads].
func (b *bucket) Abort(ctx context.Context, ns store.NS, key string, id objects.UploadID) (drain bool, err error) {
	if _, err := b.Upload(ctx, ns, key, id); err != nil {
		return false, err
	}
	err = b.rows.Unstage(ctx, stageOf(id))
	if absent(err) {
		err = objects.NoUpload(key)
	}
	return false, refused(err)
}

// partName makes the parts sort by number.
func partName(n int) string { return fmt.Sprintf("%05d", n) }

// PutPart implements [objectapi.Uploads].
func (b *bucket) PutPart(ctx context.Context, _ store.NS, key string, id objects.UploadID, p *objects.PutPart) (store.Time, error) {
	r := &objects.Record{MD5: p.MD5, Checksum: objects.Checksum{Algorithm: p.Algorithm, Sum: p.Sum}}
	a, err := b.rows.Put(ctx, &machine.Put{
		By: b.at.By, Path: machine.Path{Dir: stageOf(id).Dir, Names: []string{partName(p.Number)}},
		Data: p.Inline, Blobs: p.Placed, Home: b.at.Dir, Tag: tagOf(r),
	})
	if absent(err) || store.ReasonOf(err) == machine.ReasonStale {
		err = objects.NoUpload(key)
	}
	if err != nil {
		return 0, refused(err)
	}
	return store.Time(a.Mtime / 1e6), nil
}

// part is a part, and the file that it is.
type part struct {
	objects.Part
	file machine.Ino
}

// parts returns up to limit parts behind a number, and whether there are more.
func (b *bucket) parts(ctx context.Context, id objects.UploadID, after, limit int) (out []part, more bool, err error) {
	x := machine.ListPaths{By: b.at.By, Dir: stageOf(id).Dir, From: partName(after + 1), Max: objects.MaxPage}
	for {
		got, err := b.rows.ListPaths(ctx, &x)
		if err != nil {
			return nil, false, refused(err)
		}
		for _, f := range got.List {
			n, err := strconv.Atoi(f.Path)
			if err != nil { // a file that a Complete has begun
				return out, false, nil
			}
			if len(out) == limit {
				return out, true, nil
			}
			r := record(f.State, f.Size, f.Mtime, f.Tag)
			out = append(out, part{objects.Part{
				Number: n, Size: r.Size, Modified: r.Modified, MD5: r.MD5, Algorithm: r.Checksum.Algorithm, Sum: r.Checksum.Sum,
			}, f.Ino})
		}
		if x.From = got.Next; x.From == "" {
			return out, false, nil
		}
	}
}

// ListParts implements [objectapi.Uploads].
func (b *bucket) ListParts(ctx context.Context, ns store.NS, key string, id objects.UploadID, after, limit int) (*objects.Upload, []objects.Part, bool, error) {
	u, err := b.Upload(ctx, ns, key, id)
	if err != nil {
		return nil, nil, false, err
	}
	found, more, err := b.parts(ctx, id, min(after, objects.MaxParts), min(limit, objects.MaxPage))
	return u, bare(found), more, err
}

func bare(parts []part) []objects.Part {
	out := make([]objects.Part, len(parts))
	for i := range parts {
		out[i] = parts[i].Part
	}
	return out
}

// ListUploads implements [objectapi.Uploads].
func (b *bucket) ListUploads(ctx context.Context, ns store.NS, l objects.ListUploads) (*objects.UploadsPage, error) {
	if l.Delimiter != "" {
		return nil, s3err.Msg(s3err.NotImplemented, "This bucket is a directory of a filesystem, whose uploads are listed without a delimiter.")
	}
	all, err := b.uploads(ctx, ns)
	if err != nil {
		return nil, err
	}
	page := &objects.UploadsPage{}
	for _, u := range all {
		behind := strings.Compare(u.Key, l.After)
		if behind == 0 && l.AfterID != (objects.UploadID{}) {
			behind = slices.Compare(u.ID[:], l.AfterID[:])
		}
		switch {
		case behind <= 0 || !strings.HasPrefix(u.Key, l.Prefix):
		case len(page.Entries) == l.Max:
			page.More = l.Max > 0
			return page, nil
		default:
			page.Entries = append(page.Entries, u)
			page.Next, page.NextID = u.Key, u.ID
		}
	}
	return page, nil
}

// uploads returns all of the bucket, by key and initiation.
func (b *bucket) uploads(ctx context.Context, ns store.NS) (all []objects.UploadEntry, err error) {
	from := &machine.StageID{End: store.TimeOf(clustertime.Now())} // what is before that is on its way out
	for from != nil {
		page, err := b.rows.Stages(ctx, *from, objects.MaxPage)
		if err != nil {
			return nil, refused(err)
		}
		for i := range page.List {
			s := &page.List[i]
			n, err := readNote(s)
			if err != nil {
				return nil, err
			}
			if n.Bucket == ns {
				all = append(all, objects.UploadEntry{
					Key: n.Key, ID: uploadID(s.StageID), Initiated: s.Since, Algorithm: n.Upload.Algorithm, Type: n.Upload.Type,
				})
			}
		}
		from = page.Next
	}
	slices.SortFunc(all, func(a, b objects.UploadEntry) int {
		return cmp.Or(strings.Compare(a.Key, b.Key), slices.Compare(a.ID[:], b.ID[:]))
	})
	return all, nil
}
