package offsite

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"

	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/store"
)

// Dir is a directory that stands in for a [Bucket]. It must exist, so that nothing is
// written where a disk should be mounted. Keys are NAME or FOLDER/NAME.
type Dir string

// Put stores an object durably, whole or not at all.
func (d Dir) Put(_ context.Context, key string, body []byte) error {
	top, err := os.Open(string(d))
	if err != nil {
		return &store.Error{Op: "write", Kind: store.KindNotFound, Err: err, Hint: "create or mount the directory first"}
	}
	defer top.Close()
	if err := os.MkdirAll(filepath.Dir(d.Where(key)), 0o700); err != nil {
		return err
	}
	if err := top.Sync(); err != nil {
		return err
	}
	return durable.WriteFile(d.Where(key), body, 0o600)
}

// Get returns an object; [store.KindNotFound] if there is none.
func (d Dir) Get(ctx context.Context, key string, _ []byte) ([]byte, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	f, err := os.Open(d.Where(key))
	if errors.Is(err, os.ErrNotExist) {
		return nil, &store.Error{Op: "read", Kind: store.KindNotFound, Resource: d.Where(key)}
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, maxObject))
}

// Delete deletes an object, and its folder with the last one. One that is not there is no error.
func (d Dir) Delete(_ context.Context, key string) error {
	if err := os.Remove(d.Where(key)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if folder := filepath.Dir(key); folder != "." {
		_ = os.Remove(d.Where(folder)) // fails while it has other objects
	}
	return nil
}

// Names returns the entries of a folder.
func (d Dir) Names(_ context.Context, folder string) (names []string, err error) {
	entries, err := os.ReadDir(d.Where(folder))
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names, err
}

// Where returns the path of a key.
func (d Dir) Where(key string) string { return filepath.Join(string(d), key) }
