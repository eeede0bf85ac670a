package manage

import (
	"context"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/store"
)

// showKey returns a key as the routes of ranges have it. That of a filesystem is an inode number in 16 hex digits.
func showKey(ns store.NS, key []byte) string {
	if ns.Kind() == store.KindFile {
		return hex.EncodeToString(key)
	}
	return string(key)
}

// fileKeys returns the keys at which a request changes a filesystem's ranges. A path stands for the first key of its
// directory's region. A split by path also cuts at the region's end.
func (h *Ranges) fileKeys(ctx context.Context, name, key string, split bool) ([][]byte, error) {
	files, f, err := h.filesystem(ctx, strings.TrimPrefix(name, rangePrefixes[store.KindFile]))
	if err != nil {
		return nil, err
	}
	var start, end machine.Ino
	if _, bad := fmt.Sscanf(key, "%016x", &start); bad != nil || hex.EncodeToString(start.Key()) != key {
		start, end, err = files.RegionOf(ctx, f, key)
		if err != nil {
			return nil, err
		}
	}
	keys := [][]byte{start.Key()}
	if !split {
		return keys, nil
	}
	if end != 0 {
		keys = append(keys, end.Key())
	}
	return keys, files.CheckSplit(ctx, f, start)
}

// directoriesTimeout bounds the search for directory names. Ranges must be listed also while a group has no quorum.
const directoriesTimeout = 5 * time.Second

// nameDirectories fills in the directories of the filesystems that are split. The ranges are in order.
func (h *Ranges) nameDirectories(ctx context.Context, ranges []client.Range) {
	ctx, cancel := context.WithTimeout(ctx, directoriesTimeout)
	defer cancel()
	for len(ranges) > 0 {
		count := 1
		for count < len(ranges) && ranges[count].Name == ranges[0].Name {
			count++
		}
		name, isFilesystem := strings.CutPrefix(ranges[0].Name, rangePrefixes[store.KindFile])
		if isFilesystem && count > 1 {
			h.nameDirectoriesOf(ctx, name, ranges[:count])
		}
		ranges = ranges[count:]
	}
}

func (h *Ranges) nameDirectoriesOf(ctx context.Context, filesystem string, ranges []client.Range) {
	rangeOf := func(n machine.Ino) *client.Range {
		key := hex.EncodeToString(n.Key())
		i := 0
		for i < len(ranges)-1 && key >= ranges[i].End {
			i++
		}
		return &ranges[i]
	}
	rangeOf(machine.Root).Directories = []string{"/"}
	err := h.eachTopDirectory(ctx, filesystem, func(path string, dir, parent machine.Ino) {
		if r := rangeOf(dir); r != rangeOf(parent) {
			r.Directories = append(r.Directories, path)
		}
	})
	for i := range ranges {
		slices.Sort(ranges[i].Directories)
		ranges[i].DirectoriesIncomplete = err != nil
	}
}

func (h *Ranges) eachTopDirectory(ctx context.Context, filesystem string, visit func(path string, dir, parent machine.Ino)) error {
	files, f, err := h.filesystem(ctx, filesystem)
	if err != nil {
		return err
	}
	return files.EachTopDirectory(ctx, f, visit)
}

func (h *Ranges) filesystem(ctx context.Context, name string) (*gateway.Files, *catalog.Filesystem, error) {
	files, err := h.Catalog()
	if err != nil {
		return nil, nil, err
	}
	f, err := files.Find(ctx, name)
	return files, f, err
}
