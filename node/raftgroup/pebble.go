package raftgroup

import (
	"fmt"
	"log/slog"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"

	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/node/pebbleerr"
	"github.com/cairn-storage/cairn/node/pebblesched"
	"github.com/cairn-storage/cairn/store"
)

// Sizes of a node's Pebble. Memory is taken as it is used, so an idle host
// stays far below them. What may wait to be flushed, maxMemTables together, fits
// into the default of [Options.MinFree]. Blocks of Pebble's usual size would have
// room for a single row with a body in it.
const (
	memTableSize = 16 << 20
	maxMemTables = 3
	blockSize    = 16 << 10
	// Pebble charges the memtables to the cache; blocks get what is left.
	cacheSize = maxMemTables*memTableSize + 16<<20
)

// openDB opens the node's rows. They need no log of their own: what a crash takes
// of them is in the Raft log.
func openDB(dir string, o *pebble.Options) (*pebble.DB, error) {
	if err := durable.MkdirPrivate(o.FS, dir); err != nil {
		return nil, fmt.Errorf("create %s: %w", dir, err)
	}
	db, err := pebble.Open(dir, o)
	if err != nil {
		return nil, openError(dir, err)
	}
	return db, nil
}

func openError(dir string, err error) error {
	e := &store.Error{Op: "open metadata", Kind: store.KindInternal, Resource: dir, Err: pebbleerr.Explain(err, "")}
	if kind := store.KindOf(err); kind == store.KindUnknownFormat {
		e.Kind = kind
	} else if pebble.IsCorruptionError(err) || kind == store.KindCorrupt {
		e.Kind = store.KindCorrupt
		e.Hint = damagedHint
	}
	return e
}

// damagedHint tells what to do about damage on disk.
const damagedHint = "this node's metadata is damaged. If other nodes have a copy, move the metadata directory away and restart the node; " +
	"it rejoins empty and copies the metadata from them. If this is the only copy, keep the directory and see `cairn restore --help`"

// explainDamage gives an error about a damaged Pebble file the file's name and advice.
func explainDamage(err error) error { return pebbleerr.Explain(err, damagedHint) }

func (h *Host) dbOptions() *pebble.Options {
	o := &pebble.Options{
		FS:                          h.guard,
		CacheSize:                   cacheSize,
		DisableWAL:                  true,
		FormatMajorVersion:          pebble.FormatValueSeparation, // a newer format would prevent a rollback
		MemTableSize:                memTableSize,
		MemTableStopWritesThreshold: maxMemTables,
		L0CompactionThreshold:       4,
		L0StopWritesThreshold:       24,
		MaxOpenFiles:                512,
		CompactionConcurrencyRange:  func() (int, int) { return 1, 2 },
		Logger:                      pebbleLog{h.log},
		EventListener: &pebble.EventListener{
			BackgroundError: func(err error) {
				h.log.Warn("metadata store", "err", explainDamage(err))
				h.failed.tell(err)
			},
			DataCorruption: h.tableDamaged,
			FlushBegin:     func(pebble.FlushInfo) { h.flushedAt.Store(h.appended.Load()) },
		},
	}
	// A table that came in as if it were a memtable would be lost with the memtables.
	o.Experimental.DisableIngestAsFlushable = func() bool { return true }
	o.Experimental.CompactionScheduler = pebblesched.New()
	for i := range o.Levels {
		o.Levels[i].FilterPolicy = bloom.FilterPolicy(10)
		o.Levels[i].BlockSize = blockSize
	}
	return o
}

// pebbleLog passes Pebble's errors on. Its chatter is dropped.
type pebbleLog struct{ log *slog.Logger }

// Infof implements pebble.Logger.
func (l pebbleLog) Infof(string, ...any) {}

// Errorf implements pebble.Logger.
func (l pebbleLog) Errorf(format string, args ...any) {
	l.log.Warn("metadata store", "err", fmt.Sprintf(format, args...))
}

// Fatalf implements pebble.Logger. The guard keeps every known way here shut;
// what is left is a bug in the store, after which no state can be trusted.
func (l pebbleLog) Fatalf(format string, args ...any) {
	panic(fmt.Sprintf("metadata store: "+format, args...))
}
