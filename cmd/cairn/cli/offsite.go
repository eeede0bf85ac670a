package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/node/offsite/verify"
	"github.com/cairn-storage/cairn/server"
	"github.com/cairn-storage/cairn/server/offsite"
	"github.com/cairn-storage/cairn/server/offsite/single"
	"github.com/cairn-storage/cairn/store"
)

func newOffsiteCommand(g *global) *cobra.Command {
	c := group("offsite", "Back up the whole cluster elsewhere, and restore it or a part of it")
	c.Long = `With the setting offsite.target, the cluster copies all objects, volumes, filesystems,
identities and keys to an S3 bucket or a directory every hour. Each copy is a point
that can be restored. See docs/operate/disaster-recovery.md.`
	c.Example = "  (umask 077; cairn offsite kit > kit.json)\n  cairn offsite run\n  cairn offsite list"
	c.AddCommand(
		newOffsiteRunCommand(g), newOffsiteListCommand(g), newOffsiteShowCommand(g),
		newOffsiteVerifyCommand(g), newOffsiteKitCommand(g), newOffsiteRestoreCommand(g), newOffsiteForgetCommand(g),
	)
	return c
}

func newOffsiteRunCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "run", Short: "Take a point now",
		Long: `Send the changes since the last point, and wait until the new point is complete. An
interrupted run keeps what it has sent. The command fails if the point has gaps.`,
		Example: "  cairn offsite run", Args: cobra.NoArgs,
		RunE: g.connected(func(c *cobra.Command, api *cluster, _ []string) error {
			meter := &record.Meter{}
			stop := followOffsite(g.err, meter)
			p, err := api.RunOffsite(c.Context(), meter.Set)
			stop()
			if err != nil {
				return err
			}
			if s, err := api.Status(c.Context()); err == nil && s.Offsite != nil && !s.Offsite.KitShown {
				fmt.Fprintln(g.err, "a restore needs the recovery kit: run `(umask 077; cairn offsite kit > kit.json)`, and keep the file outside the cluster")
			}
			if err := g.result(p, describePoint(p)); err != nil || p.Complete {
				return err
			}
			return errors.New("the point has gaps; see `cairn status`")
		}),
	}
}

func newOffsiteKitCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "kit", Short: "Print the recovery kit, which a restore needs",
		Long: `Print the target, the key that decrypts it and the command that restores it, as JSON.
Keep the kit outside the cluster and apart from the target. It is as secret as all data
and access keys together. Save it again when the target changes, and after a restore.`,
		Example: "  (umask 077; cairn offsite kit > kit.json)", Args: cobra.NoArgs,
		RunE: g.connected(func(c *cobra.Command, api *cluster, _ []string) error {
			kit, err := api.OffsiteKit(c.Context())
			if err != nil {
				return err
			}
			fmt.Fprintln(g.err, "keep this secret outside the cluster, with access to the target and the nodes' configuration"+itemLines("and the root key", kit.RootKeys))
			keepPrivate(g.out)
			return writeJSON(g.out, kit)
		}),
	}
}

// keepPrivate takes other users' permissions from a file that the output is redirected to.
func keepPrivate(w io.Writer) {
	f, ok := w.(*os.File)
	if !ok {
		return
	}
	if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
		_ = f.Chmod(0o600) // a memory stick may have no modes
	}
}

func newOffsiteForgetCommand(g *global) *cobra.Command {
	var excluded bool
	c := &cobra.Command{
		Use: "forget", Short: "Accept that points have vanished, or that resources are left out",
		Long: `When points disappear that have not expired, the cluster warns and frees no space at
the target, so that you can bring them back. This command ends both.`,
		Example: "  cairn offsite forget\n  cairn offsite forget --excluded", Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if excluded {
				return g.act("the excluded resources stay without a backup", func(api *cluster) error { return api.ForgetOffsiteExclusions(c.Context()) })
			}
			return g.act("the vanished points are forgotten", func(api *cluster) error { return api.ForgetOffsitePoints(c.Context()) })
		},
	}
	c.Flags().BoolVar(&excluded, "excluded", false, "instead, end the warning about resources that a tag has taken out of the backup")
	return c
}

func newOffsiteListCommand(g *global) *cobra.Command {
	var f pointFlags
	c := &cobra.Command{
		Use: "list", Short: "List the points and their sizes",
		Long: `List the points at the target, oldest first. Their IDs are times in UTC. Points share
most of their SIZE; SENT is what each one added. With --kit no cluster is needed.`,
		Example: "  cairn offsite list\n  cairn offsite list --kit kit.json", Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			points, err := f.listPoints(c.Context(), g)
			if err != nil {
				return err
			}
			if i := slices.IndexFunc(points, func(p client.OffsitePoint) bool { return p.Bytes == 0 && len(p.Gaps) > 0 }); i >= 0 {
				fmt.Fprintf(g.err, "point %s is unreadable: %s\n", points[i].ID, plain(points[i].Gaps[0]))
			}
			return g.table(points, func(w *tabwriter.Writer) {
				fmt.Fprintln(w, "POINT\tAGE\tSTATE\tSIZE\tSENT\tEXCLUDED\tCLUSTER")
				for _, p := range points {
					_, source, _ := strings.Cut(p.Folder, "-")
					fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%d\t%s\n",
						p.ID, since(time.Now(), &p.Taken), pointState(&p), size(uint64(p.Bytes)), size(uint64(p.SentBytes)), len(p.Excluded), plain(source))
				}
			})
		},
	}
	f.addKit(c)
	f.addAsOf(c)
	return c
}

func (f *pointFlags) listPoints(ctx context.Context, g *global) ([]client.OffsitePoint, error) {
	if f.direct() || !f.AsOf.IsZero() {
		order, err := f.order()
		if err != nil {
			return nil, err
		}
		a, err := order.Archive(ctx)
		if err != nil {
			return nil, err
		}
		points, err := a.DescribeAll(ctx)
		if err == nil && len(points) == 0 {
			_, err = order.Find(ctx) // which says what may be wrong
		}
		return points, err
	}
	api, err := g.client()
	if err != nil {
		return nil, err
	}
	return api.OffsitePoints(ctx)
}

func newOffsiteShowCommand(g *global) *cobra.Command {
	var f pointFlags
	c := &cobra.Command{
		Use: "show POINT", Short: "List the buckets, volumes and filesystems of a point",
		Example: "  cairn offsite show 20270105-090000-000", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			f.Point = args[0]
			p, err := f.contents(c.Context(), g)
			if err != nil {
				return err
			}
			has := itemLines("bucket", p.Buckets) + itemLines("volume", p.Volumes) + itemLines("filesystem", p.Filesystems)
			return g.result(p, describePoint(&p.OffsitePoint)+has)
		},
	}
	f.addKit(c)
	f.addAsOf(c)
	return c
}

func (f *pointFlags) contents(ctx context.Context, g *global) (*client.OffsiteContents, error) {
	if f.direct() || !f.AsOf.IsZero() {
		_, point, err := f.find(ctx)
		if err != nil {
			return nil, err
		}
		return single.Contents(ctx, point, server.StateMachines(), func(store.Kind, string) bool { return true }) // the kit opens everything
	}
	api, err := g.client()
	if err != nil {
		return nil, err
	}
	return api.OffsiteContents(ctx, f.Point)
}

func newOffsiteVerifyCommand(g *global) *cobra.Command {
	var f pointFlags
	var all bool
	c := &cobra.Command{
		Use: "verify", Short: "Check that a point is complete and readable",
		Long: `Check that the target has every object of a point, and decrypt a sample of them or all.
The command fails if any is missing or damaged, and names the data that needs it. The
cluster's next run sends such objects again. With --kit no cluster is needed or told.`,
		Example: "  cairn offsite verify\n  cairn offsite verify --all --kit kit.json", Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			v, err := f.verifyPoint(c.Context(), g, all)
			if err != nil {
				return err
			}
			text := fmt.Sprintf("point %s: %d objects, %d of them read (%s), %d missing or damaged", v.Point, v.Objects, v.Read, size(uint64(v.ReadBytes)), v.Faults)
			err = g.result(v, text+itemLines("object", v.Damaged)+itemLines("affects", v.Affected))
			switch {
			case v.Faults > 0:
				return errors.New("the point is damaged; `cairn offsite verify --all` and then `cairn offsite run` replace what the cluster still has")
			case len(v.Affected) > 0:
				return errors.New("the point has had gaps since it was taken; choose a complete one of `cairn offsite list`")
			}
			return err
		},
	}
	f.addKit(c)
	f.addPoint(c)
	c.Flags().BoolVar(&all, "all", false, "read every object instead of a sample")
	return c
}

func (f *pointFlags) verifyPoint(ctx context.Context, g *global, all bool) (*client.OffsiteVerification, error) {
	meter := &record.Meter{}
	defer followOffsite(g.err, meter)()
	if f.direct() {
		_, point, err := f.find(ctx)
		if err != nil {
			return nil, err
		}
		report, _, err := offsite.Report(ctx, point, verify.Options{Depth: verify.Reading(all), Machines: server.StateMachines(), Meter: meter})
		return report, err
	}
	api, err := g.client()
	if err != nil {
		return nil, err
	}
	return api.VerifyOffsite(ctx, client.OffsiteVerifyRequest{OffsiteSelection: f.OffsiteSelection, All: all}, meter.Set)
}
