package nemesis

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/cairn-storage/cairn/chaos/workload"
)

// contention lets programs compete on three mounts of a whole filesystem, and then of a split one.
func (f *Fault) contention(ctx context.Context) error {
	for _, layout := range []string{"whole", "split"} {
		seed := f.Rand.Uint64()
		run := workload.Contention{
			Filesystem: fmt.Sprintf("%s-%x", layout, seed), Dir: filepath.Dir(f.Clients.Mounts[0].Dir),
			Split: layout == "split", Duration: f.Hold, Seed: seed, RoundTimeout: f.HealTimeout / 5,
		}
		f.Say("programs compete on a %s filesystem for %v", layout, f.Hold)
		progress, err := run.Run(ctx, f.Cluster)
		if err != nil {
			return fmt.Errorf("on the filesystem %s: %w", run.Filesystem, err)
		}
		f.Say("rounds: %v", progress)
	}
	return nil
}
