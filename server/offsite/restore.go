package offsite

import (
	"context"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/node/offsite/restore"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/store"
)

// DamageFile lists what a restore could not bring back. It is in the directory of the first node.
const DamageFile = "offsite-damage.txt"

// Watch is called on the first node before a restore, with its progress. It returns the function
// that gets the result, or nil after an interruption.
type Watch func(*record.Meter) (ended func(*client.OffsiteRestored))

// Restore finishes the start of a node whose cluster may be importing a point.
type Restore struct {
	Node *node.Node // that is ready
	Dir  string     // for the [DamageFile]
	// Loaded is called on the first node when all names are there. It may be called again.
	Loaded func(context.Context) error
	Watch  Watch
	Logger *slog.Logger
}

// Await returns when the cluster may serve clients. On the node that has the order it carries the
// restore out, and retries until ctx ends.
func (r Restore) Await(ctx context.Context) error {
	nodeDir := node.RestoreTarget(r.Node).Dir
	order, err := restore.LoadOrder(nodeDir)
	if err != nil {
		return err
	}
	finished := func(v *root.View) bool { return !v.Cluster().Importing }
	switch {
	case finished(r.Node.Root().View()):
	case order == nil:
		r.Logger.Info("waiting for the first node to restore the cluster")
		err = r.Node.Root().Wait(ctx, finished)
	default:
		err = r.persist(ctx, order)
	}
	if err != nil || order == nil {
		return err
	}
	return restore.RemoveOrder(nodeDir)
}

// adviceFor says how to go on with a restore that has failed.
func adviceFor(err error) string {
	if store.Is(err, store.KindNoSpace) {
		return "the point does not fit; start again with empty disks that are larger"
	}
	return "if the target cannot return one object, repeat `cairn offsite restore` with --skip-unreadable"
}

func (r Restore) persist(ctx context.Context, order *restore.Order) error {
	meter := &record.Meter{}
	var result *client.OffsiteRestored
	ended := r.Watch(meter)
	defer func() { ended(result) }()
	damage, err := openDamageLog(filepath.Join(r.Dir, DamageFile))
	if err != nil {
		return err
	}
	pause := retry.Exponential(time.Second, time.Minute)
	task := retry.Track(r.Node.Retries(), "offsite-restore", "")
	defer task.Done()
	for {
		err := r.load(ctx, order, meter, damage.add)
		task.Note(err)
		if err == nil {
			break
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		r.Logger.Error("the restore cannot continue; it is retried", "err", err, "next", adviceFor(err))
		_ = r.showError(ctx, brief(err.Error())) // the log has it too
		meter.Begin("retrying after: "+err.Error()+"; "+adviceFor(err), 0)
		if err := pause.Wait(ctx); err != nil {
			return err
		}
	}
	done := meter.Read()
	result = &client.OffsiteRestored{Point: order.Point, Items: done.Items, Bytes: done.Bytes, Faults: int64(len(damage.known)), Damaged: damage.first}
	return nil
}

// showError puts the reason why the restore waits into the cluster's status.
func (r Restore) showError(ctx context.Context, text string) error {
	_, err := record.Update(ctx, r.Node.Store(), func(state *record.Record) error {
		state.Error = text
		return nil
	})
	return err
}

func (r Restore) load(ctx context.Context, order *restore.Order, meter *record.Meter, report restore.Report) error {
	// The last attempt may have finished without knowing it, and other nodes may serve by now.
	if err := r.Node.Root().Sync(ctx); err != nil || !r.Node.Root().View().Cluster().Importing {
		return err
	}
	meter.Begin("reading the target", 0)
	point, err := order.Find(ctx)
	if err != nil {
		return err
	}
	contents, err := point.Open(ctx)
	if err != nil {
		return err
	}
	if err := r.showError(ctx, ""); err != nil {
		return err
	}
	for _, gap := range point.Gaps {
		if err := report(gap); err != nil {
			return err
		}
	}
	cluster := node.RestoreTarget(r.Node)
	if short := cluster.Shortfall(ctx, contents); short > 0 {
		r.Logger.Error("the point is larger than this cluster, so the restore will probably fail", "missing_mib", short>>20,
			"next", "start again with empty disks that are larger, unless much of the data is archived or was deleted in the week before the point")
	}
	keys, err := order.Keys()
	if err != nil {
		return err
	}
	if err := keys.Inherit(ctx, cluster.Root, cluster.SigningKey); err != nil {
		return err
	}
	if err := cluster.Load(ctx, contents, namerOfPoint(contents, cluster.Machines), meter, report); err != nil {
		return err
	}
	if err := control.DropJournals(ctx, r.Node.Store(), point.Volumes, report); err != nil {
		return err
	}
	if err := r.Loaded(ctx); err != nil {
		return err
	}
	return cluster.Finish(ctx)
}
