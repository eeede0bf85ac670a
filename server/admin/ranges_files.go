package admin

import (
	"context"
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/cairn-storage/cairn/fileapi/machine"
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
func (s *Server) fileKeys(ctx context.Context, name, key string, split bool) ([][]byte, error) {
	files, err := s.filesystems()
	if err != nil {
		return nil, err
	}
	f, err := files.Find(ctx, strings.TrimPrefix(name, rangePrefixes[store.KindFile]))
	if err != nil {
		return nil, err
	}
	var start, end machine.Ino
	if _, bad := fmt.Sscanf(key, "%016x", &start); bad != nil || hex.EncodeToString(start.Key()) != key {
		if start, end, err = files.RegionOf(ctx, f, key); err != nil {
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
