package mirror

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

// verify ends a mirror that has lost its identity, a file, or the end of one.
func (m *FS) verify(g *generation) {
	suspects := make(chan []string, 1)
	m.changes.RLock()
	if m.current.Load() == g {
		m.await(g, begin(g, func(g *generation) error {
			if _, err := g.root.Stat(identityName); err != nil {
				return err
			}
			suspects <- m.incomplete(g)
			return nil
		}))
	}
	m.changes.RUnlock()
	if m.current.Load() != g {
		return
	}
	names := <-suspects
	if len(names) == 0 {
		return
	}
	m.changes.Lock() // a change that is under way looks like a loss
	defer m.changes.Unlock()
	m.await(g, begin(g, func(g *generation) error {
		for _, name := range names {
			if m.lacks(g, name) {
				return fmt.Errorf("its copy of %s is missing or too short", name)
			}
		}
		return nil
	}))
}

// incomplete returns the files of the directory that the generation lacks.
func (m *FS) incomplete(g *generation) (names []string) {
	// An error is one of the directory, and says nothing about the mirror.
	_ = treeCopy{from: m.dir, names: g.names}.walk(func(name string, d fs.DirEntry) error {
		if !d.IsDir() && m.lacks(g, name) {
			names = append(names, name)
		}
		return nil
	})
	return names
}

func (m *FS) lacks(g *generation, name string) bool {
	original, err := os.Lstat(filepath.Join(m.dir, name))
	if err != nil {
		return false
	}
	copied, err := g.root.Lstat(name)
	if err != nil {
		return os.IsNotExist(err)
	}
	if copied.Size() >= original.Size() {
		return false
	}
	// A full directory keeps the part of a table that fitted, until the table is given up.
	return !isTable(name) || !slices.Contains(slices.Collect(maps.Values(m.namedFiles())), name)
}

// isNamed reports whether the pointers would lead a restore to the generation.
func (m *FS) isNamed(g *generation, disks []Disk) bool {
	p, err := newestPointer(m.MarkHung(disks))
	return err != nil || p.Generation == g.pointer.Generation && p.Key != nil
}
