package raftgroup

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairn-storage/cairn/store"
)

// The file that says whose log this is lies with the log's own, so that it is lost
// when they are: u8 format | 16 incarnation | u32 crc32c. It is written before the
// first entry and never changed.
const (
	lifeName   = "LIFE"
	lifeFormat = 1
	lifeSize   = 1 + len(Incarnation{}) + 4
)

func (i Incarnation) encodeLife() []byte {
	b := append([]byte{lifeFormat}, i[:]...)
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

func decodeLife(b []byte) (inc Incarnation, err error) {
	switch {
	case len(b) > 0 && b[0] != lifeFormat:
		return inc, store.Errorf(store.KindUnknownFormat, "read "+lifeName, "format %d: a newer version wrote it", b[0])
	case len(b) != lifeSize || binary.BigEndian.Uint32(b[lifeSize-4:]) != crc32.Checksum(b[:lifeSize-4], castagnoli):
		return inc, store.Errorf(store.KindCorrupt, "read "+lifeName, "the file is damaged")
	}
	return Incarnation(b[1:]), nil
}

// claim makes sure that the log is that of this incarnation, and gives it one that
// is new. A log that is gone although it was begun is not begun again: who spoke
// with it has made promises that an empty one does not know.
func (h *Host) claim() error {
	dir := h.guard.PathJoin(h.opts.Dir, logDir)
	life, err := readLife(h.guard, dir)
	used := len(h.rlog.Groups()) > 0
	switch {
	case err != nil:
		return openError(h.opts.Dir, err)
	case life == h.opts.Incarnation:
		return nil
	case life != (Incarnation{}), used && !h.opts.Begun:
		return &store.Error{
			Op: "open metadata", Kind: store.KindPrecondition, Reason: "life", Resource: h.opts.Dir,
			Err:  fmt.Errorf("the log belongs to a different incarnation than %s", h.opts.Incarnation),
			Hint: "restore the node identity that belongs to it, or move the directory away so that the node copies its metadata from the others",
		}
	case h.opts.Begun && !used:
		return &store.Error{Op: "open metadata", Kind: store.KindNotFound, Resource: dir, Err: errors.New("the log is missing")}
	case !used:
		if err := clearMarks(h.guard, h.opts.Dir); err != nil {
			return err
		}
	}
	// The log is new, or older than this file.
	return writeLife(h.guard, dir, h.opts.Incarnation)
}

// readLife returns whose log lies in dir, zero if there is no word of it.
func readLife(fs vfs.FS, dir string) (inc Incarnation, err error) {
	f, err := fs.Open(fs.PathJoin(dir, lifeName))
	if errors.Is(err, os.ErrNotExist) {
		return inc, nil
	}
	if err != nil {
		return inc, fmt.Errorf("open %s: %w", lifeName, err)
	}
	defer f.Close()
	b, err := io.ReadAll(f)
	if err != nil {
		return inc, fmt.Errorf("read %s: %w", lifeName, err)
	}
	return decodeLife(b)
}

// writeLife is durable when it returns. A crash leaves the file whole or not there.
func writeLife(fs vfs.FS, dir string, inc Incarnation) error {
	path := fs.PathJoin(dir, lifeName)
	f, err := fs.Create(path+".new", vfs.WriteCategoryUnspecified)
	if err != nil {
		return fmt.Errorf("create %s: %w", lifeName, err)
	}
	_, err = f.Write(inc.encodeLife())
	if err = errors.Join(err, f.Sync(), f.Close()); err == nil {
		err = fs.Rename(path+".new", path)
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", lifeName, err)
	}
	return syncDir(fs, dir)
}

func syncDir(fs vfs.FS, dir string) error {
	d, err := fs.OpenDir(dir)
	if err != nil {
		return fmt.Errorf("open %s: %w", dir, err)
	}
	return errors.Join(d.Sync(), d.Close())
}
