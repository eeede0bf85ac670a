package mirror

import (
	"encoding/json"
	"os"
	"path/filepath"

	"github.com/cairn-storage/cairn/internal/durable"
)

// A Bookmark is the path of a file that keeps the name and the key of a mirror after the disks'
// pointers are replaced. It lets a mirror be read whose disks are not all mounted before that.
type Bookmark string

// Update creates the file, or adds to it the name or the key that it lacks and the disks have.
func (b Bookmark) Update(disks []Disk) error {
	kept, err := b.read()
	if ignoreMissing(err) != nil {
		return err
	}
	if kept.Key != nil {
		return nil
	}
	if kept.Generation == "" {
		kept, err = newestPointer(disks)
		if err != nil {
			return err
		}
	}
	for _, p := range eachDisk(disks, readPointer) {
		if p.unread != nil {
			return p.unread
		}
		if p.Generation == kept.Generation && p.Key != nil {
			kept.Key = p.Key
		}
	}
	text, err := json.Marshal(kept)
	if err != nil {
		return err
	}
	return durable.WriteFile(string(b), text, 0o600)
}

// Find is [Find] for the bookmarked mirror, which may have been revoked since.
func (b Bookmark) Find(disks []Disk) (*Found, error) {
	p, err := b.read()
	if p.Generation == "" {
		return nil, err
	}
	return p.find(disks)
}

// MayName reports whether dir is the folder of the bookmarked mirror, or the file cannot be read.
func (b Bookmark) MayName(dir string) bool {
	p, err := b.read()
	return ignoreMissing(err) != nil || p.Generation == filepath.Base(dir)
}

func (b Bookmark) read() (p pointer, err error) {
	text, err := os.ReadFile(string(b))
	if err == nil {
		err = json.Unmarshal(text, &p)
	}
	return p, err
}
