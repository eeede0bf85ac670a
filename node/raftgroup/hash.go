package raftgroup

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// hashRate is how many bytes a second a replica reads unless it is asked for full speed.
const hashRate = 8 << 20

// hashRows hashes exactly what a snapshot carries to another replica: group time and all
// replicated rows. It closes snap.
func (g *Group) hashRows(ctx context.Context, c *checkpoint, snap *pebble.Snapshot, at store.Time) hashReply {
	g.scrub.hashing.Store(true)
	defer g.scrub.hashing.Store(false)
	p, sum := &pacer{ctx: ctx, c: c}, sha256.New()
	rows, err := newStreamReader(snap, g.id, at)
	if err == nil {
		_, err = io.Copy(io.MultiWriter(sum, p), rows)
		if cerr := rows.Close(); err == nil {
			err = cerr
		}
	}
	if err == nil {
		err = g.h.verifyTables(g.id, p)
	}
	if err != nil {
		return hashReply{state: hashUnreadable, progress: c.read.Load(), why: shorten(err.Error())}
	}
	return hashReply{state: hashDone, progress: c.read.Load(), sum: string(sum.Sum(nil))}
}

// pacer counts the bytes that are written to it, and sleeps to keep to hashRate.
type pacer struct {
	ctx  context.Context
	c    *checkpoint
	owed int // bytes since the last sleep
}

// Write implements io.Writer.
func (p *pacer) Write(b []byte) (int, error) {
	p.c.read.Add(uint64(len(b)))
	p.owed += len(b)
	if p.owed >= hashRate/8 {
		if !p.c.fullSpeed.Load() {
			retry.Sleep(p.ctx, time.Duration(p.owed)*time.Second/hashRate)
		}
		p.owed = 0
	}
	return len(b), p.ctx.Err()
}

// verifyTables reads the tables that overlap a group from the device and verifies their
// checksums. Iterating is not enough: it is served from caches, and skips old versions of
// rows that a compaction will have to read.
func (h *Host) verifyTables(id GroupID, p *pacer) error {
	levels, err := h.db.SSTables(pebble.WithKeyRangeFilter(groupBounds(id)))
	if err != nil {
		return err
	}
	o := h.dbOptions()
	o.EnsureDefaults()
	verified := map[string]bool{} // several virtual tables may share a file
	for _, tables := range levels {
		for _, t := range tables {
			name := t.BackingSSTNum.String() + ".sst"
			if verified[name] {
				continue
			}
			verified[name] = true
			// A file that is gone was compacted meanwhile.
			if err := h.verifyTable(name, o.MakeReaderOptions(), p); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return fmt.Errorf("table %s: %w", name, err)
			}
		}
	}
	return nil
}

func (h *Host) verifyTable(name string, o sstable.ReaderOptions, p *pacer) error {
	f, err := h.guard.Open(h.guard.PathJoin(h.opts.Dir, name))
	if err != nil {
		return err
	}
	defer f.Close()
	if fd := f.Fd(); fd != vfs.InvalidFd {
		_ = unix.Fadvise(int(fd), 0, 0, unix.FADV_DONTNEED) // on failure the cached copy is verified
	}
	readable, err := sstable.NewSimpleReadable(pacedFile{f, p})
	if err != nil {
		return err
	}
	r, err := sstable.NewReader(p.ctx, readable, o)
	if err != nil {
		return err
	}
	defer r.Close()
	return r.ValidateBlockChecksums()
}

// pacedFile paces the reads of a file, and leaves closing it to its owner.
type pacedFile struct {
	vfs.File
	p *pacer
}

// ReadAt implements io.ReaderAt.
func (f pacedFile) ReadAt(b []byte, off int64) (int, error) {
	if _, err := f.p.Write(b); err != nil {
		return 0, err
	}
	return f.File.ReadAt(b, off)
}

// Close implements io.Closer.
func (pacedFile) Close() error { return nil }
