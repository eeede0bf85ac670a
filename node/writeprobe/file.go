package writeprobe

import (
	"errors"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairn-storage/cairn/internal/diskfs"
)

const (
	fileName  = "write-probe"
	blockSize = 4096
)

// ForData returns a probe of a data disk. Its journal is in the same directory. While denied
// returns an error, so does the probe's write: permissions do not affect a file that is already open.
func ForData(fs diskfs.FS, denied func() error) *Probe {
	return &Probe{denied: denied, create: func() (file, error) {
		_ = fs.Remove(fileName) // Create fails if a crash left one and it is still there
		f, err := fs.Create(fileName)
		if err != nil {
			return nil, err
		}
		if err := errors.Join(diskfs.KeepOpen(f), fs.Remove(fileName)); err != nil {
			return nil, errors.Join(err, f.Close())
		}
		return dataFile{f}, nil
	}}
}

type dataFile struct{ diskfs.File }

func (f dataFile) overwrite() error {
	if err := f.WriteVec([][]byte{make([]byte, blockSize)}, 0); err != nil {
		return err
	}
	return f.Sync()
}

// ForMetadata returns a probe of the metadata directory.
func ForMetadata(fs vfs.FS, dir string) *Probe {
	path := fs.PathJoin(dir, fileName)
	return &Probe{denied: func() error { return nil }, create: func() (file, error) {
		f, err := fs.Create(path, vfs.WriteCategoryUnspecified)
		if err != nil {
			return nil, err
		}
		if err := fs.Remove(path); err != nil {
			return nil, errors.Join(err, f.Close())
		}
		return metadataFile{f}, nil
	}}
}

type metadataFile struct{ vfs.File }

func (f metadataFile) overwrite() error {
	if _, err := f.WriteAt(make([]byte, blockSize), 0); err != nil {
		return err
	}
	return f.SyncData()
}
