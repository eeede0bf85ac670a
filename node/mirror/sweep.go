package mirror

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

// Protect sets the test for generations that another process has made. One is deleted only if newer
// reports, without an error, that it has nothing which the directory lacks. Call it before Attach.
func (m *FS) Protect(newer func(dir string) (bool, error)) { m.newer = newer }

// Kept returns the folders of the generations that were found to be newer than the directory.
func (m *FS) Kept() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.kept)
}

// leftovers are the generations that are not in use.
type leftovers struct{ obsolete, newer []string }

// removeOthers deletes all generations but one, and those that are protected. What fails is left for
// the next time. Only those that are listed before it returns are deleted: a disk that answers later
// may have a newer one.
func (m *FS) removeOthers(disks []Disk, keep string) {
	disks = Responding(m.MarkHung(disks))
	found := map[string]leftovers{}
	for _, one := range eachDisk(disks, func(d Disk) map[string]leftovers {
		return map[string]leftovers{d.Path: m.leftoversOn(d, keep)}
	}) {
		maps.Copy(found, one)
	}
	var kept []string
	for _, d := range disks {
		kept = append(kept, found[d.Path].newer...)
	}
	m.mu.Lock()
	m.kept = kept
	m.mu.Unlock()
	eachDisk(disks, func(d Disk) (err error) {
		for _, dir := range found[d.Path].obsolete {
			err = errors.Join(err, os.RemoveAll(dir))
		}
		return err
	})
}

func (m *FS) leftoversOn(d Disk, except string) (l leftovers) {
	entries, _ := os.ReadDir(filepath.Join(d.Path, folder))
	for _, e := range entries {
		if !e.IsDir() || e.Name() == except {
			continue
		}
		dir := filepath.Join(d.Path, folder, e.Name())
		switch newer, err := m.isNewer(dir); {
		case newer:
			l.newer = append(l.newer, dir)
		case err == nil:
			l.obsolete = append(l.obsolete, dir)
		}
	}
	return l
}

func (m *FS) isNewer(dir string) (bool, error) {
	if _, own := m.made.Load(filepath.Base(dir)); own || m.newer == nil {
		return false, nil
	}
	if slices.Contains(m.Kept(), dir) {
		return true, nil
	}
	return m.newer(dir)
}
