package filebucket

import (
	"context"
	"fmt"
	"math/rand/v2"

	"github.com/cairn-storage/cairn/fileapi/machine"
	objects "github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// gatherStep is up to how many bytes of parts are put together by one command.
const gatherStep = 1 << 30

// Complete implements [objectapi.Uploads].
func (b *bucket) Complete(ctx context.Context, ns store.NS, key string, id objects.UploadID, in *objects.Complete) (*objects.Info, error) {
	u, err := b.Upload(ctx, ns, key, id)
	if store.ReasonOf(err) == objects.ReasonUpload {
		return b.completed(ctx, ns, key, in)
	}
	if err != nil {
		return nil, err
	}
	all, _, err := b.parts(ctx, id, 0, objects.MaxParts)
	if err != nil {
		return nil, err
	}
	r, listed, err := in.Assemble(key, u, bare(all))
	if err != nil {
		return nil, err
	}
	files := make(map[int]machine.Ino, len(all))
	for _, p := range all {
		files[p.Number] = p.file
	}
	// Several may complete the upload at once: each begins a file of its own, behind the parts.
	name := fmt.Sprintf("whole-%016x", rand.Uint64())
	whole, err := b.rows.Put(ctx, &machine.Put{By: b.at.By, Path: machine.Path{Dir: stageOf(id).Dir, Names: []string{name}}})
	if err == nil {
		err = b.gather(ctx, stageOf(id), whole.Ino, listed, files)
	}
	var info *objects.Info
	if err == nil {
		info, err = b.put(ctx, key, r, in.Cond, &machine.Put{From: name, Stage: stageOf(id)})
	}
	if reason := store.ReasonOf(err); reason == machine.ReasonName || reason == machine.ReasonStale {
		return b.completed(ctx, ns, key, in)
	}
	return info, refused(err)
}

// completed answers who completes an upload that has ended: it is done if the file is what the
// listed parts make.
func (b *bucket) completed(ctx context.Context, ns store.NS, key string, in *objects.Complete) (*objects.Info, error) {
	r, err := b.Head(ctx, ns, key)
	switch {
	case store.ReasonOf(err) == objects.ReasonKey, err == nil && r.ETag() != in.Makes(key):
		return nil, objects.NoUpload(key)
	case err != nil:
		return nil, err
	}
	return &objects.Info{Version: r.Version, Modified: r.Modified, Size: r.Size, ETag: r.ETag(), Checksum: r.Checksum}, nil
}

// gather lays the listed parts into a file.
func (b *bucket) gather(ctx context.Context, s machine.StageID, to machine.Ino, listed []objects.Part, files map[int]machine.Ino) error {
	x := &machine.Gather{Stage: s, To: to}
	size := uint64(0)
	for i, p := range listed {
		x.From = append(x.From, files[p.Number])
		size += uint64(p.Size)
		if i < len(listed)-1 && size < gatherStep && len(x.From) < machine.MaxGather {
			continue
		}
		if _, err := b.rows.Gather(ctx, x); err != nil {
			return err
		}
		x.Off, x.From, size = x.Off+size, nil, 0
	}
	return nil
}
