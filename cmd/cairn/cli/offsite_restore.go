package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/local"
	"github.com/cairn-storage/cairn/node/offsite/archive"
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/node/offsite/restore"
	"github.com/cairn-storage/cairn/store"
)

func newOffsiteRestoreCommand(g *global) *cobra.Command {
	c := group("restore", "Restore a whole cluster, or one bucket, volume or filesystem")
	c.Example = "  cairn offsite restore cluster --kit kit.json --config /etc/cairn/node.yaml\n  cairn offsite restore bucket photos photos-tuesday --point 20270105-090000-000"
	c.AddCommand(
		newRestoreClusterCommand(g), newRestoreDevCommand(g),
		restoreOne(g, "bucket", "/", &cobra.Command{
			Use: "bucket BUCKET[/PREFIX] NEW", Short: "Copy a bucket or a prefix from a point into a new bucket",
			Long: `Copy all versions with their IDs, times, metadata and tags. The new bucket has the
original's tags and Deny statements, but no grants, lifecycle rules or Object Lock.
Repeating an interrupted command with the same point continues it.`,
			Example: "  cairn offsite restore bucket photos/2026/ photos-tuesday --point 20270105-090000-000",
		}),
		restoreOne(g, "volume", "@", &cobra.Command{
			Use: "volume VOLUME[@SNAPSHOT] NEW", Short: "Copy a volume or a snapshot from a point into a new volume",
			Example: "  cairn offsite restore volume db db-tuesday --point 20270105-090000-000",
		}),
		restoreOne(g, "filesystem", ":", &cobra.Command{
			Use: "fs NAME[:/PATH] NEW", Short: "Copy a filesystem or a path from a point into a new filesystem",
			Example: "  cairn offsite restore fs home:/ann ann-tuesday --point 20270105-090000-000",
		}),
	)
	return c
}

// restoreOne completes the command for a kind of resource, whose name ends at a separator.
func restoreOne(g *global, kind, separator string, c *cobra.Command) *cobra.Command {
	var f pointFlags
	f.addPoint(c)
	var zone string
	if kind == "volume" {
		c.Flags().StringVar(&zone, "zone", "", "zone that policies and EC2 see (default none)")
	}
	c.Args = cobra.ExactArgs(2)
	c.RunE = g.connected(func(c *cobra.Command, api *cluster, args []string) error {
		x := client.OffsiteRestoreRequest{OffsiteSelection: f.OffsiteSelection, Kind: kind, Zone: zone, NewName: bucketArg(args[1])}
		x.Name, x.Path, _ = strings.Cut(strings.TrimPrefix(args[0], "s3://"), separator)
		meter := &record.Meter{}
		stop := followOffsite(g.err, meter)
		r, err := api.RestoreOffsite(c.Context(), x, meter.Set)
		stop()
		if err != nil && c.Context().Err() != nil {
			return fmt.Errorf("%s %s is unfinished; repeat the command: %w", kind, x.NewName, err)
		}
		if err != nil {
			return err
		}
		err = g.resultf(r, "restored %s of point %s into %s %s%s", size(uint64(r.Bytes)), r.Point, kind, x.NewName, itemLines("note", r.Notes)+itemLines("lost", r.Damaged))
		if r.Faults > 0 {
			return fmt.Errorf("%d item(s) could not be restored; another point may have them", r.Faults)
		}
		return err
	})
	return c
}

func newRestoreClusterCommand(g *global) *cobra.Command {
	var f pointFlags
	c := serverCommand(g, func(ctx context.Context, cfg *config.Config) error {
		cfg.Found = true
		return f.orderRestore(ctx, g, cfg, cfg.Dir)
	})
	c.Use = "cluster --kit FILE"
	c.Short = "Run the first node of a new cluster that is restored from a point"
	c.Long = `This is "cairn server --bootstrap" for a restored cluster, and takes all its flags. Run
it on one new host, and add the others with the "cairn join" command that it prints. When
--expect nodes have joined, the data is copied, and then the nodes serve clients.

After an interruption, repeat the command or start the node as usual. Check the result,
and then run "cairn restore accept".`
	c.Example = "  cairn offsite restore cluster --kit kit.json --config /etc/cairn/node.yaml --expect 6"
	f.addToStart(c, "config", "dir", "disk", "expect", "once")
	return c
}

func newRestoreDevCommand(g *global) *cobra.Command {
	var f pointFlags
	c := devCommand(g, func(ctx context.Context, cfg *config.Config) error {
		return f.orderRestore(ctx, g, cfg, local.FounderDir(cfg.Dir))
	})
	c.Use = "dev --kit FILE [-- COMMAND [ARG…]]"
	c.Short = "Run a dev cluster that is restored from a point"
	c.Long = `This is "cairn dev" for a restored cluster, and takes all its flags. It only reads the
target, so you can rehearse a restore while the original cluster runs.`
	c.Example = "  cairn offsite restore dev --kit kit.json --dir /tmp/rehearsal --zones 1 --nodes 1"
	f.addToStart(c, "config", "dir", "zones", "nodes", "s3", "admin")
	return c
}

// addToStart adds the flags to a command that starts nodes, and hides its own except for some.
func (f *pointFlags) addToStart(c *cobra.Command, shown ...string) {
	c.Flags().VisitAll(func(own *pflag.Flag) { own.Hidden = !slices.Contains(shown, own.Name) })
	f.addKit(c)
	f.addPoint(c)
	c.Flags().BoolVar(&f.skipUnreadable, "skip-unreadable", false, "give up objects that the target fails to return, instead of waiting for them")
}

// orderRestore checks a point, and leaves the order to restore it in the first node's directory.
func (f *pointFlags) orderRestore(ctx context.Context, g *global, cfg *config.Config, dir string) error {
	if err := f.continueRestore(cfg, dir); err != nil {
		return err
	}
	order, point, err := f.find(ctx)
	if err != nil {
		return err
	}
	if err := cmp.Or(checkRootKeys(point, cfg.Encryption), order.Choose(ctx, point)); err != nil {
		return err
	}
	p := point.Describe()
	fmt.Fprintf(g.err, "restoring point %s, which is %s old and has %s%s\n", p.ID, since(time.Now(), &p.Taken), size(uint64(p.Bytes)), itemLines("excluded", p.Excluded))
	if order.Kit.Region != cfg.Region {
		fmt.Fprintf(g.err, "cairn: warning: the cluster's region was %s, which its clients and policies may name; set region\n", plain(order.Kit.Region))
	}
	return order.Save(dir)
}

// continueRestore accepts a directory without a node, or one whose restore was interrupted.
func (f *pointFlags) continueRestore(cfg *config.Config, dir string) error {
	_, err := node.LoadIdentity(dir)
	if store.Is(err, store.KindNotFound) && !slices.ContainsFunc(cfg.Disks, node.MayHaveMirror) {
		return nil
	}
	begun, err := restore.LoadOrder(dir)
	conflict := &store.Error{Op: "restore into", Kind: store.KindExists, Resource: cfg.Dir, Hint: "a restore needs an empty directory and empty disks"}
	switch {
	case err != nil:
		return err
	case begun == nil:
		conflict.Err = errors.New("it or its disks hold a cluster, which `cairn server` or `cairn dev` starts")
	case f.Point != "" && f.Point != begun.Point:
		conflict.Err = fmt.Errorf("it has a part of point %s", begun.Point)
	default:
		f.Point = begun.Point
		f.AsOf = cmp.Or(f.AsOf, begun.AsOf)
		return nil
	}
	return conflict
}

func checkRootKeys(point *archive.Point, settings config.Encryption) error {
	ring, err := rootKeysOf(settings)
	for _, name := range point.RootKeys {
		if err == nil && !slices.Contains(ring.Names(), name) && !slices.Contains(settings.LostKeys, name) {
			return usagef("point %s needs the root key %s: configure it as in the old cluster, or name it in encryption.lost_keys to give up its data", point.ID, name)
		}
	}
	return err
}
