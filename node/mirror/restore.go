package mirror

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/internal/offsite"
	"github.com/cairn-storage/cairn/store"
)

// Found is an exact mirror.
type Found struct {
	Identity []byte // as last given to the [FS]

	disks   []Disk
	disk    Disk
	pointer pointer
}

// Find returns the exact mirror on the disks, or nil if they name none.
func Find(disks []Disk) (*Found, error) {
	p, err := newestPointer(disks)
	if p.Generation == "" {
		return nil, err
	}
	return p.find(disks)
}

// find returns the generation that p names.
func (p pointer) find(disks []Disk) (*Found, error) {
	problem := errors.New("the disk that holds it is missing")
	type reading struct {
		disk   Disk
		sealed []byte
		err    error
	}
	readings := eachDisk(disks, func(d Disk) reading {
		sealed, err := os.ReadFile(filepath.Join(d.Path, folder, p.Generation, identityName))
		return reading{d, sealed, err}
	})
	for _, r := range readings {
		d := r.disk
		sealed := r.sealed
		err := r.err
		if diskfs.Exhausted(err) {
			return nil, err
		}
		if err != nil {
			continue
		}
		if p.Key == nil {
			problem = errors.New("the disks that hold its key are missing")
			break
		}
		identity, err := offsite.NewKey(p.Key).Unpack(nil, sealed, identityName)
		if err == nil {
			return &Found{Identity: identity, disks: disks, disk: d, pointer: p}, nil
		}
		problem = fmt.Errorf("its identity is damaged: %w", err)
	}
	return nil, &store.Error{
		Op: "read the metadata mirror", Kind: store.KindPrecondition, Err: problem,
		Hint: "mount all disks and the node's directory, and put the paths of `cairn disk add` into the configuration; if they are lost, see `cairn restore --help`",
	}
}

// Locate returns the name of the generation that the pointers call exact, and its folder if one of
// the disks has it. It needs no key.
func Locate(disks []Disk) (name, dir string, err error) {
	p, err := newestPointer(disks)
	if p.Generation == "" {
		return "", "", err
	}
	for _, found := range eachDisk(disks, func(d Disk) string {
		dir := filepath.Join(d.Path, folder, p.Generation)
		if _, err := os.Stat(dir); err != nil {
			return ""
		}
		return dir
	}) {
		if found != "" {
			return p.Generation, found, nil
		}
	}
	return p.Generation, "", nil
}

// Dir returns the directory that holds the mirrored files.
func (f *Found) Dir() string { return filepath.Join(f.disk.Path, folder, f.pointer.Generation) }

// Restore copies the named files and folders into dir, and returns the new count of restores. The
// caller then writes the identity. Until it has, the restore can be repeated.
func (f *Found) Restore(dir string, names []string) (restores uint64, err error) {
	if err := f.Copy(dir, names); err != nil {
		return 0, err
	}
	f.pointer.Restores++
	return f.pointer.Restores, writePointers(f.disks, f.pointer, f.disk)
}

// Copy copies the named files and folders into dir, and changes no disk.
func (f *Found) Copy(dir string, names []string) error {
	to, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer to.Close()
	if err := (treeCopy{from: f.Dir(), to: to, names: names}).all(); err != nil {
		return err
	}
	// The copy takes files that are gone for deleted, also if their disk was unmounted.
	_, err = os.Stat(filepath.Join(f.Dir(), identityName))
	return err
}
