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

// Generations returns the folders of all mirrors on the disk at a path. It has no time limit.
func Generations(path string) (dirs []string, err error) {
	entries, err := os.ReadDir(filepath.Join(path, folder))
	for _, e := range entries {
		if e.IsDir() {
			dirs = append(dirs, filepath.Join(path, folder, e.Name()))
		}
	}
	return dirs, ignoreMissing(err)
}

// DiskOf returns the path of the disk that has a mirror's folder.
func DiskOf(dir string) string { return filepath.Dir(filepath.Dir(dir)) }

// removeOthers deletes all generations but one, and those that are protected. What fails is left for
// the next time. Only those that are listed before it returns are deleted: a disk that answers later
// may have a newer one.
func (m *FS) removeOthers(disks []Disk, keep string) {
	disks = Responding(m.MarkHung(disks))
	found := map[string][]string{}
	for _, one := range eachDisk(disks, func(d Disk) map[string][]string {
		return map[string][]string{d.Path: m.obsoleteOn(d, keep)}
	}) {
		maps.Copy(found, one)
	}
	eachDisk(disks, func(d Disk) (err error) {
		for _, dir := range found[d.Path] {
			err = errors.Join(err, os.RemoveAll(dir))
		}
		return err
	})
}

func (m *FS) obsoleteOn(d Disk, except string) []string {
	dirs, _ := Generations(d.Path) // the others are left for the next time
	return slices.DeleteFunc(dirs, func(dir string) bool {
		if filepath.Base(dir) == except {
			return true
		}
		newer, err := m.isNewer(dir)
		return newer || err != nil
	})
}

func (m *FS) isNewer(dir string) (bool, error) {
	if _, own := m.made.Load(filepath.Base(dir)); own || m.newer == nil {
		return false, nil
	}
	return m.newer(dir)
}
