package volume

import (
	"log/slog"
	"time"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/store"
)

// Config is what a volume needs. Store, Journals, Keys, Owner and Cache must be set.
type Config struct {
	Store    store.Store
	Journals store.Journals
	Keys     *kms.Service
	Owner    string // this process, as [store.Peers.Self] names it
	Cache    *Cache
	Logger   *slog.Logger     // nil: the default
	Clock    func() time.Time // nil: the wall clock
	// BlobClock is the clock that blobs are dated by; nil: Clock.
	BlobClock func() time.Time
	// Lease is how long a claim keeps others from the volume unless they use force;
	// it is renewed all the while. 0 is 15 seconds.
	Lease time.Duration
}

func (c Config) withDefaults() Config {
	if c.Logger == nil {
		c.Logger = slog.Default()
	}
	if c.Clock == nil {
		c.Clock = time.Now
	}
	if c.BlobClock == nil {
		c.BlobClock = c.Clock
	}
	if c.Lease == 0 {
		c.Lease = 15 * time.Second
	}
	return c
}
