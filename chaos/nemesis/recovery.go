package nemesis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/chaos/history"
	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/chaos/workload"
	"github.com/cairn-storage/cairn/internal/retry"
)

// lostBuckets is how many buckets a recovery loses, and how many are made after it: enough for
// every metadata group to have some.
const lostBuckets = 6

// lossyRecovery is a cluster of four nodes, three of which vote, that is recovered from a voter
// which missed changes. The fourth node has a newer cluster map than the recovered root group.
type lossyRecovery struct {
	*testproc.Cluster
	say          func(format string, args ...any)
	late, other  *testproc.Node // the survivors: the voter, and the node that does not vote
	lost         nodes
	acknowledged []workload.Object // since the recovery
}

// recoverWithLoss uses a second cluster: the loss would make the clients' histories illegal, and
// all six nodes of the first one vote.
func (f *Fault) recoverWithLoss(ctx context.Context) error {
	f.Say("starting a second cluster of four nodes")
	c, err := f.Cluster.StartSibling(ctx, "recovery-", 4)
	if err != nil {
		return err
	}
	defer c.Close()
	r := &lossyRecovery{Cluster: c, say: f.Say}
	err = eventually(ctx, "find three voters", func(ctx context.Context) error { return r.assignRoles(ctx, f.Rand.IntN(3)) })
	if err != nil {
		return err
	}
	for _, step := range []func(context.Context) error{r.loseChanges, r.recover, r.useNewBuckets, r.replaceNodes, r.collect} {
		if err := step(ctx); err != nil {
			return fmt.Errorf("in the second cluster (%s): %w", r.late.Dir, err)
		}
	}
	c.Close()
	for _, n := range c.Nodes() {
		err = errors.Join(err, n.RemoveData())
	}
	return err
}

func (r *lossyRecovery) assignRoles(ctx context.Context, late int) error {
	s, err := r.Nodes()[0].Status(ctx)
	if err != nil {
		return err
	}
	if s.Dirt() != "" || s.Unsettled() != "" || len(s.Metadata.Groups[0].Replicas) != 3 {
		return says(s)
	}
	var voters nodes
	for _, replica := range s.Metadata.Groups[0].Replicas {
		voters = append(voters, r.Node(replica.Node))
	}
	for _, n := range r.Nodes() {
		if !slices.Contains(voters, n) {
			r.other = n
		}
	}
	r.late = voters[late]
	r.lost = slices.Delete(voters, late, late+1)
	return nil
}

// loseChanges makes buckets while one voter is away, and then destroys the other two.
func (r *lossyRecovery) loseChanges(ctx context.Context) error {
	gateways, err := workload.NewGateways(r.Cluster, nodes{r.other})
	if err != nil {
		return err
	}
	if err := r.late.Stop(); err != nil {
		return err
	}
	for i := range lostBuckets {
		o := workload.Object{Bucket: fmt.Sprint("lost-", i), Key: "of-a-lost-bucket", Value: 1, Size: workload.ObjectSizes[0]}
		err := eventually(ctx, "fill a bucket before the loss", func(ctx context.Context) error {
			if err := gateways[0].CreateBucket(ctx, o.Bucket); err != nil {
				return err
			}
			return gateways[0].Put(ctx, o)
		})
		if err != nil {
			return err
		}
	}
	r.say("%s missed %d buckets, and the other voters %v are destroyed", r.late.Name, lostBuckets, r.lost)
	r.lost.kill()
	return r.late.Start()
}

func (r *lossyRecovery) recover(ctx context.Context) error {
	lost := strings.ReplaceAll(r.lost.String(), " ", ",")
	r.say("cairn recover --lost %s --accept-loss --yes", lost)
	return eventually(ctx, "recover", func(ctx context.Context) error {
		_, err := r.late.Cairn(ctx, "recover", "--lost", lost, "--accept-loss", "--yes")
		return err
	})
}

// useNewBuckets requires that new buckets are empty, and usable through both survivors.
func (r *lossyRecovery) useNewBuckets(ctx context.Context) error {
	gateways, err := workload.NewGateways(r.Cluster, nodes{r.late, r.other})
	if err != nil {
		return err
	}
	for i := range lostBuckets {
		bucket := fmt.Sprint("new-", i)
		err := eventually(ctx, "create "+bucket, func(ctx context.Context) error { return gateways[i%2].CreateBucket(ctx, bucket) })
		if err != nil {
			return err
		}
		for _, g := range gateways {
			if err := requireEmpty(ctx, g, bucket); err != nil {
				return err
			}
		}
		if err := r.write(ctx, gateways, bucket, workload.ObjectSizes[:1]); err != nil {
			return err
		}
	}
	r.say("%d new buckets were empty, and are usable through %s and %s", lostBuckets, r.late.Name, r.other.Name)
	return r.verify(ctx, gateways)
}

func requireEmpty(ctx context.Context, g workload.Gateway, bucket string) error {
	var keys []string
	err := eventually(ctx, "list the new bucket "+bucket, func(ctx context.Context) (err error) {
		keys, err = g.List(ctx, bucket)
		return err
	})
	if len(keys) > 0 {
		return fmt.Errorf("through %s, the new bucket %s has objects that nobody put there: %v", g.Node.Name, bucket, keys)
	}
	return err
}

// replaceNodes joins new nodes in the zones of the lost ones, and writes objects that need their disks.
func (r *lossyRecovery) replaceNodes(ctx context.Context) error {
	for _, n := range r.lost {
		if err := r.Forget(n); err != nil {
			return err
		}
	}
	for _, n := range r.lost {
		if _, err := r.Add(ctx, n.Zone+"2", n.Zone); err != nil {
			return err
		}
	}
	gateways, err := workload.NewGateways(r.Cluster, r.Nodes())
	if err != nil {
		return err
	}
	for i := range lostBuckets {
		if err := r.write(ctx, gateways, fmt.Sprint("new-", i), workload.ObjectSizes[1:]); err != nil {
			return err
		}
	}
	return nil
}

// collectTime is how long the nodes get for the orphan scans of a day.
const collectTime = 5 * time.Second

// collect accepts the recovery and lets two days pass, so that a node with a wrong map would
// delete the new data. It then reads all of that through every node.
func (r *lossyRecovery) collect(ctx context.Context) error {
	if _, err := r.late.Cairn(ctx, "restore", "accept"); err != nil {
		return err
	}
	for day := range time.Duration(2) {
		if err := errors.Join(r.SetClockAhead((day+1)*25*time.Hour), retry.Sleep(ctx, collectTime)); err != nil {
			return err
		}
	}
	gateways, err := workload.NewGateways(r.Cluster, r.Nodes())
	if err != nil {
		return err
	}
	if err := r.verify(ctx, gateways); err != nil {
		return fmt.Errorf("two days later: %w", err)
	}
	r.say("two days later, all %d objects written since the recovery can be read through every node", len(r.acknowledged))
	return nil
}

// write puts an object of each size through each gateway.
func (r *lossyRecovery) write(ctx context.Context, gateways []workload.Gateway, bucket string, sizes []int) error {
	for _, g := range gateways {
		for _, size := range sizes {
			number := len(r.acknowledged) + 1
			o := workload.Object{Bucket: bucket, Key: fmt.Sprint(number), Value: history.Value(number), Size: size}
			if err := eventually(ctx, "write "+o.String(), func(ctx context.Context) error { return g.Put(ctx, o) }); err != nil {
				return err
			}
			r.acknowledged = append(r.acknowledged, o)
		}
	}
	return nil
}

func (r *lossyRecovery) verify(ctx context.Context, gateways []workload.Gateway) error {
	for _, g := range gateways {
		if err := verifyObjects(ctx, "an object written after the recovery cannot be read", g, r.acknowledged); err != nil {
			return err
		}
	}
	return nil
}

func verifyObjects(ctx context.Context, what string, g workload.Gateway, objects []workload.Object) error {
	return eventuallyRight(ctx, what, func(ctx context.Context) (err error) {
		objects, err = g.VerifyObjects(ctx, objects)
		return err
	})
}
