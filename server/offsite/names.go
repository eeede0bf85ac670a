package offsite

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	volumes "github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/node/offsite/archive"
	"github.com/cairn-storage/cairn/node/offsite/pointstore"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/store"
)

// maxFileNames is the number of remembered names above which they are forgotten.
const maxFileNames = 500_000

// namer puts the paths of files and the names of volumes in place of their numbers. What it cannot
// look up keeps its number.
type namer struct {
	from store.Store
	view *root.View

	mu      sync.Mutex
	files   map[inode]string // of whole directories, because lost files are often neighbors
	parents map[inode]bool
	volumes map[volumes.VolumeID]string
}

type inode struct {
	ns  store.NS
	ino machine.Ino
}

func newNamer(from store.Store, view *root.View) archive.Namer {
	return (&namer{from: from, view: view, files: map[inode]string{}, parents: map[inode]bool{}}).name
}

func namerOfPoint(c *archive.Contents, machines []store.Machine) archive.Namer {
	return newNamer(pointstore.New(c, machines), c.Map)
}

func (n *namer) name(ctx context.Context, ns store.NS, what string) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	resource := n.view.Describe(ns)
	switch ns.Kind() {
	case store.KindBlock:
		resource = cmp.Or(n.volumesOf(ctx, ns), resource)
	case store.KindFile:
		var ino uint64
		if _, err := fmt.Sscanf(what, "inode %d", &ino); err == nil {
			number := fmt.Sprint("inode ", ino)
			what = cmp.Or(n.file(ctx, inode{ns, machine.Ino(ino)}), number) + strings.TrimPrefix(what, number)
		}
	}
	return resource + ": " + what
}

// volumesOf names the first volumes of a family.
func (n *namer) volumesOf(ctx context.Context, family store.NS) string {
	if n.volumes == nil {
		n.volumes, _ = volumes.New(n.from).Names(ctx, control.Operator)
	}
	var names []string
	for id, name := range n.volumes {
		if id.Family == family {
			names = append(names, "volume "+name)
		}
	}
	slices.Sort(names)
	return strings.Join(first(names, maxShown), ", ")
}

// file describes a file by one of its paths, or returns "".
func (n *namer) file(ctx context.Context, file inode) string {
	rows := machine.NewClient(n.from, file.ns)
	path := ""
	for at := file; at.ino != machine.Root; {
		attr, err := rows.Attr(ctx, at.ino)
		if store.Is(err, store.KindNotFound) || err == nil && attr.Links == 0 {
			return fmt.Sprintf("inode %d, a removed file that a snapshot or the trash may keep", file.ino)
		}
		if err != nil {
			return ""
		}
		if n.files[at] == "" {
			n.readDirectory(ctx, rows, inode{at.ns, attr.Parent})
		}
		if n.files[at] == "" || len(path) > machine.MaxPath {
			return ""
		}
		path = "/" + n.files[at] + path
		at.ino = attr.Parent
	}
	return fmt.Sprintf("file %q", path)
}

func (n *namer) readDirectory(ctx context.Context, rows *machine.Client, dir inode) {
	n.parents[dir] = true
	if len(n.files) > maxFileNames+len(n.parents) {
		// Directories stay, or each file of a huge one would have it read again.
		maps.DeleteFunc(n.files, func(x inode, _ string) bool { return !n.parents[x] })
	}
	for after, end := uint64(0), false; !end; {
		page, err := rows.Entries(ctx, dir.ino, after, machine.MaxPage, false)
		if err != nil {
			return
		}
		for _, e := range page.List {
			n.files[inode{dir.ns, e.Ino}] = e.Name
			after = e.Cookie
		}
		end = page.End
	}
}
