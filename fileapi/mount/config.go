package mount

import (
	"log/slog"
	"time"

	"github.com/cairn-storage/cairn/internal/handover"
	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/store"
)

// Config is what a mount needs. Store and FS must be set.
type Config struct {
	Store store.Store
	FS    store.NS  // the filesystem, which has been formatted
	Key   *xgcm.Key // the filesystem's data key; nil: it is not encrypted
	Host  string    // where the mount is, for people
	// Version is the program's, for people.
	Version string
	Logger  *slog.Logger // nil: the default
	// Lease is how long the mount may be silent before others may have its locks; it is
	// renewed all the while. 0 is 15 seconds.
	Lease time.Duration
	// Memory is how many bytes may be written and not committed, before writers wait.
	// Each writer may exceed it by one buffer of 4 MiB, and with a key as much again may be
	// on its way. 0 is 64 MiB.
	Memory int64
	// Ahead is how many bytes may be read ahead. 0 is 64 MiB.
	Ahead int64
	// Strict makes every write and every change durable before its call returns, and gives a kernel
	// no time for attributes. Nothing is lent to such a mount.
	Strict bool
	// WriteBehind lets close(2) and changes of names and attributes in delegated directories return
	// before they are committed: see "Write-behind" in the package comment.
	WriteBehind bool
	// StateTable gets what [Recover] needs after a crash. It must be empty; nil: nothing is recorded.
	StateTable *handover.StateTable
}

func (c Config) withDefaults() Config {
	if c.Logger == nil {
		c.Logger = slog.Default()
	}
	if c.Lease == 0 {
		c.Lease = 15 * time.Second
	}
	if c.Memory == 0 {
		c.Memory = 64 << 20
	}
	if c.Ahead == 0 {
		c.Ahead = 64 << 20
	}
	return c
}
