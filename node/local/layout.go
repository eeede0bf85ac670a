package local

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/store"
)

// Layout is the shape of a cell.
type Layout struct {
	Zones int `json:"zones"`
	Nodes int `json:"nodes"` // in each zone
	// Archive gives each node a second disk, for the archive classes.
	Archive bool `json:"archive,omitempty"`
	// OneZone is the zone of the one-zone class, if it has one.
	OneZone string `json:"one_zone,omitempty"`
}

const (
	layoutFile   = "cell.json"
	layoutFormat = 1

	maxZones = 26 // a letter each
	maxTotal = 60 // nodes in one process
)

// Validate reports a layout that cannot be run.
func (l Layout) Validate() error {
	if l.Zones < 1 || l.Zones > maxZones || l.Nodes < 1 || l.Zones*l.Nodes > maxTotal {
		return &store.Error{
			Op: "lay out dev cluster", Kind: store.KindInvalid, Resource: fmt.Sprintf("%d zones of %d nodes", l.Zones, l.Nodes),
			Hint: fmt.Sprintf("1 to %d zones, at least 1 node in each, at most %d nodes in all", maxZones, maxTotal),
		}
	}
	if z := l.OneZone; z != "" && (len(z) > 1 || z[0] < 'a' || int(z[0]-'a') >= l.Zones || l.Nodes < 2) {
		return &store.Error{
			Op: "lay out dev cluster", Kind: store.KindInvalid, Resource: fmt.Sprintf("one zone %q", z),
			Hint: fmt.Sprintf("the zones are a to %c, and each needs at least 2 nodes", 'a'+l.Zones-1),
		}
	}
	return nil
}

// flags returns the flags of `cairn dev` that make the layout.
func (l Layout) flags() string {
	flags := fmt.Sprintf("--zones %d --nodes %d", l.Zones, l.Nodes)
	if l.Archive {
		flags += " --archive"
	}
	if l.OneZone != "" {
		flags += " --one-zone " + l.OneZone
	}
	return flags
}

// each calls f for every node, zone by zone.
func (l Layout) each(f func(zone, name string)) {
	for z := range l.Zones {
		zone := string(rune('a' + z))
		for n := range l.Nodes {
			f(zone, fmt.Sprintf("%s%d", zone, n+1))
		}
	}
}

// FounderDir returns the directory of the node that bootstraps the cell in dir.
func FounderDir(dir string) string { return filepath.Join(dir, "a1") }

// storedLayout is the file.
type storedLayout struct {
	Format int `json:"format"`
	Layout
}

// settleLayout makes the layout that of dir, or refuses one that differs from
// what dir was made with.
func settleLayout(dir string, want Layout) error {
	has, err := ReadLayout(dir)
	switch {
	case store.Is(err, store.KindNotFound):
		b, err := json.Marshal(storedLayout{layoutFormat, want})
		if err != nil {
			return err
		}
		return durable.WriteFile(filepath.Join(dir, layoutFile), append(b, '\n'), 0o600)
	case err != nil:
		return err
	case has != want:
		what := fmt.Sprintf("%s has %d zones of %d nodes, not %d of %d", dir, has.Zones, has.Nodes, want.Zones, want.Nodes)
		if has.Zones == want.Zones && has.Nodes == want.Nodes {
			what = dir + " was created with different storage classes, and --archive and --one-zone are fixed at the first start"
		}
		return &store.Error{Op: "open dev cluster", Kind: store.KindConflict, Resource: what, Hint: "for a new cluster, choose another --dir; for this one, use " + has.flags() + " and no other layout flag"}
	}
	return nil
}

// ReadLayout returns the layout that dir was made with; [store.KindNotFound] if
// it holds no cell.
func ReadLayout(dir string) (Layout, error) {
	path := filepath.Join(dir, layoutFile)
	b, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return Layout{}, &store.Error{Op: "read layout", Kind: store.KindNotFound, Resource: path}
	}
	if err != nil {
		return Layout{}, err
	}
	var s storedLayout
	if err := json.Unmarshal(b, &s); err != nil {
		return Layout{}, &store.Error{Op: "read layout", Kind: store.KindCorrupt, Resource: path, Err: err}
	}
	if s.Format != layoutFormat {
		return Layout{}, &store.Error{Op: "read layout", Kind: store.KindUnknownFormat, Resource: path, Hint: "a newer version of cairn wrote it; use that version"}
	}
	return s.Layout, nil
}
