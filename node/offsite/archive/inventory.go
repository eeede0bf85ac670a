package archive

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"iter"
	"path"
	"slices"
	"strings"

	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Inventory is the objects that some tables need.
type Inventory struct {
	// Pages has the size of each page, by its name without the prefix.
	Pages map[string]int64
	// HasRefs has the pages whose rows may refer to blobs.
	HasRefs map[string]bool
	// Listed counts the entries in the lists of blobs. A blob may have several.
	Listed int64

	archive Archive
	lists   []*pb.OffsitePage
}

// NewInventory returns an empty inventory.
func (a Archive) NewInventory() *Inventory {
	return &Inventory{Pages: map[string]int64{}, HasRefs: map[string]bool{}, archive: a}
}

// Add reads the index of a table, unless the inventory has it.
func (v *Inventory) Add(ctx context.Context, t *pb.OffsiteTable) error {
	if _, known := v.Pages[t.GetIndex().GetName()]; known {
		return nil
	}
	index, err := v.archive.Index(ctx, t)
	if err != nil {
		return err
	}
	for _, page := range slices.Concat(index.Rows, index.Blobs, []*pb.OffsitePage{t.Index}) {
		for _, name := range namesOf(page) {
			v.Pages[name] = page.Size
		}
	}
	for _, page := range index.Rows {
		v.HasRefs[page.Name] = page.Spare == "" // else it is of the root group
	}
	v.lists = append(v.lists, index.Blobs...)
	v.Listed += t.Blobs
	return nil
}

// Part is a share of all possible blobs, by the directories of their objects.
type Part struct{ first, count int }

const (
	allBuckets = 256
	// partBlobs is how many blobs a part should have, which bounds the memory for one.
	partBlobs = 1 << 20
)

// Parts divides the blobs.
func (v *Inventory) Parts() (parts []Part) {
	count := allBuckets
	for count > 1 && v.Listed*int64(count) > partBlobs*allBuckets {
		count /= 2
	}
	for first := 0; first < allBuckets; first += count {
		parts = append(parts, Part{first, count})
	}
	return parts
}

// End returns the number of directories up to the end of the part.
func (p Part) End() int { return p.first + p.count }

// Split divides a part and its blobs, in order, into parts of up to about size blobs or of one directory.
func (p Part) Split(blobs map[store.BlobID]uint32, size int) iter.Seq2[Part, map[store.BlobID]uint32] {
	count := p.count
	for count > 1 && len(blobs)*count > size*p.count {
		count /= 2
	}
	return func(yield func(Part, map[store.BlobID]uint32) bool) {
		ids := make([][]store.BlobID, p.count/count)
		for id := range blobs {
			i := (int(bucketOf(id)) - p.first) / count
			ids[i] = append(ids[i], id)
		}
		for i := range ids {
			some := map[store.BlobID]uint32{}
			for _, id := range ids[i] {
				some[id] = blobs[id]
			}
			if !yield(Part{p.first + i*count, count}, some) {
				return
			}
		}
	}
}

// Needed returns the blobs of a part with the sizes of their objects. An unreadable list is passed
// to failed, which may return nil to go on without it.
func (v *Inventory) Needed(ctx context.Context, p Part, failed func(error) error) (map[store.BlobID]uint32, error) {
	sizes := map[store.BlobID]uint32{}
	for _, page := range v.lists {
		list, err := v.archive.anyCopy(ctx, page)
		if err != nil && failed(err) != nil {
			return nil, err
		}
		for ; len(list) >= listEntry; list = list[listEntry:] {
			id := store.BlobID(list)
			if b := int(bucketOf(id)); b >= p.first && b < p.first+p.count {
				sizes[id] = binary.BigEndian.Uint32(list[len(id):])
			}
		}
	}
	return sizes, nil
}

// ListBlobs visits the objects of a part that the target has. The name of an unfinished file is not
// the [Archive.BlobName] of its blob.
func (a Archive) ListBlobs(ctx context.Context, p Part, visit func(id store.BlobID, name string, size int64) error) error {
	parse := func(name string, size int64) error {
		text, _, _ := strings.Cut(path.Base(name), ".")
		id, err := hex.DecodeString(text)
		if err != nil || len(id) != len(store.BlobID{}) {
			return nil // not ours
		}
		return visit(store.BlobID(id), name, size)
	}
	if p.count == allBuckets {
		return a.Store.List(ctx, a.Folder+"/blobs/", parse)
	}
	for b := range p.count {
		if err := a.Store.List(ctx, fmt.Sprintf("%s/blobs/%02x/", a.Folder, p.first+b), parse); err != nil {
			return err
		}
	}
	return nil
}
