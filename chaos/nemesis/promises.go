package nemesis

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
)

// backgrounds are the faults during or after which the nemesis promise checks one. Silent damage
// is not among them: no status can know of it before a scrub.
var backgrounds = []half{
	{"kill", 0, (*Fault).kill},
	{"sigterm", 0, (*Fault).sigterm},
	{"pause", 0, (*Fault).pause},
	{"cut", Network, (*Fault).isolate},
	{"power-loss", Disks, (*Fault).nodePowerLoss},
	{"missing-disk", 0, (*Fault).missingDisk},
	{"zone-loss", 0, (*Fault).zoneLoss},
}

// promises checks a promise at a random moment of another fault, and one right after it, while
// the shards that the victims missed are not backfilled yet.
func (f *Fault) promises(ctx context.Context) error {
	background := f.possible(backgrounds)
	impaired := nodes{f.Victim}
	if background.name == "zone-loss" {
		impaired = f.zone()
	}
	other := *f
	other.Say = func(format string, args ...any) { f.Say(background.name+": "+format, args...) }
	other.meanwhile = func(ctx context.Context) error {
		if err := f.checkPromiseWithin(ctx, f.Hold, impaired); err != nil {
			return err
		}
		return f.writeCanaries(ctx, impaired)
	}
	if err := background.inject(&other, ctx); err != nil {
		return err
	}
	return f.checkPromiseAfter(ctx, impaired)
}

// checkPromiseWithin writes canaries at a random moment, and checks a promise right after that.
func (f *Fault) checkPromiseWithin(ctx context.Context, d time.Duration, impaired nodes) error {
	if err := retry.Sleep(ctx, time.Duration(f.Rand.Int64N(int64(d)+1))); err != nil {
		return err
	}
	if err := f.writeCanaries(ctx, impaired); err != nil {
		return err
	}
	return f.checkPromise(ctx, impaired)
}

// checkPromiseAfter checks a promise in the first seconds after a fault has ended.
func (f *Fault) checkPromiseAfter(ctx context.Context, impaired nodes) error {
	if err := retry.Sleep(ctx, time.Duration(f.Rand.Int64N(int64(3*time.Second)))); err != nil {
		return err
	}
	return f.checkPromise(ctx, impaired)
}

// CheckPromise checks a promise of a cluster that has no fault.
func (f *Fault) CheckPromise(ctx context.Context) error { return f.checkPromiseWithin(ctx, 0, nil) }
