package cli

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/chaos"
	"github.com/cairn-storage/cairn/chaos/nemesis"
	"github.com/cairn-storage/cairn/chaos/sandbox"
	"github.com/cairn-storage/cairn/internal/cmderr"
	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/store"
)

func newChaosCommand(g *global) *cobra.Command {
	var o chaos.Options
	var names []string
	c := &cobra.Command{
		Use:   "chaos DIR",
		Short: "Inject faults into a test cluster under load and check for data loss",
		Long: `Start six nodes in DIR, which must be new or empty. Inject faults into the nodes and
their disks, clocks and mounts while S3, NBD, NFS and FUSE clients run. Then read all
data back and check the clients' histories. Some faults also kill the nodes whose
loss "cairn status", "cairn plan --without" or "cairn node ok-to-stop" promises to
survive.

The run does not touch other clusters or the host's network and mounts. Faults that
the host cannot inject (some need root) are skipped and reported.

The exit code is 1 if data was lost or wrong, "cairn status" or a readiness check
hid a fault, clients were not served although a majority worked, a promise was
broken, the cluster did not heal, or orphaned shards were not collected.`,
		Example: "  cairn chaos /var/tmp/chaos\n  cairn chaos /var/tmp/long --duration 1h --seed 7 --nemeses power-loss,cut",
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) (err error) {
			if o.Nemeses, err = nemesis.Choose(names); err != nil {
				return cmderr.Usage(err)
			}
			if len(names) == 0 || o.Duration < 0 || o.ThrottleAfter < 0 || o.Hold <= 0 || o.Patience <= 0 {
				return usagef("--nemeses must not be empty, --duration and --throttle-after must not be negative, and --hold and --heal-timeout must be above 0")
			}
			if o.Binary, err = chaosBinary("--binary", o.Binary); err != nil {
				return err
			}
			if o.PreviousBinary != "" {
				if o.PreviousBinary, err = chaosBinary("--previous-binary", o.PreviousBinary); err != nil {
					return err
				}
			}
			if o.Dir, err = emptyChaosDir(args[0]); err != nil {
				return err
			}
			return runChaos(c.Context(), g, o)
		},
	}
	f := c.Flags()
	f.Uint64Var(&o.Seed, "seed", 0, "seed for the faults, their targets and their lengths (default random)")
	f.DurationVar(&o.Duration, "duration", 0, "how long to keep injecting faults (default each kind once)")
	f.StringSliceVar(&names, "nemeses", nemesis.Names(), "kinds of fault to inject")
	f.DurationVar(&o.Hold, "hold", 8*time.Second, "mean duration of a fault")
	f.DurationVar(&o.Patience, "heal-timeout", 10*time.Minute, "time allowed for the cluster to heal after a fault")
	f.DurationVar(&o.ThrottleAfter, "throttle-after", 0, "slow the clients down once a step of a fault has lasted this long, for hosts that are short of CPU (default never)")
	f.StringVar(&o.Binary, "binary", "", "cairn executable for the nodes and mounts (default this one)")
	f.StringVar(&o.PreviousBinary, "previous-binary", "", "cairn executable that the upgrade starts from (default --binary, limited to its previous cluster version)")
	f.DurationVar(&o.MaxStall, "max-stall", 2*time.Second, "longest time that an upgrade may hold up a client")
	return c
}

// chaosBinary returns the absolute path of the build to test.
func chaosBinary(flag, path string) (string, error) {
	if path == "" {
		return os.Executable()
	}
	path, err := filepath.Abs(path)
	if err == nil {
		_, err = exec.LookPath(path)
	}
	if err != nil {
		return "", usagef("%s must name a cairn executable: %v", flag, err)
	}
	return path, nil
}

// emptyChaosDir makes sure of an empty directory that other users cannot enter, and returns its absolute path.
func emptyChaosDir(dir string) (string, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", cmderr.Usage(err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return "", err
	}
	if len(entries) > 0 {
		return "", &store.Error{Op: "create a test cluster in", Kind: store.KindNotEmpty, Resource: dir, Hint: "name a new or empty directory"}
	}
	if err := durable.MkdirPrivate(vfs.Default, dir); err != nil {
		return "", err
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(dir)
}

func runChaos(ctx context.Context, g *global, o chaos.Options) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	if sandbox.Possible(ctx) {
		return passStatus(sandbox.Run(ctx, self, g.args, g.out, g.err))
	}
	if o.Seed == 0 {
		o.Seed = 1 + uint64(rand.Uint32())
	}
	o.Progress = g.err
	report, err := chaos.Run(ctx, o)
	if report != nil {
		err = errors.Join(err, writeEither(g, report, report.String()))
	}
	switch {
	case err != nil && ctx.Err() != nil:
		return fmt.Errorf("interrupted before the checks finished; the logs are in %s: %w", o.Dir, ctx.Err())
	case err != nil: // not wrapped: the exit code of a node or a tool is not ours
		return fmt.Errorf("chaos with seed %d: %v", o.Seed, err)
	case !report.Passed:
		return cmderr.Exit(exitFailed)
	}
	return nil
}
