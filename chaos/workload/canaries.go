package workload

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/chaos/history"
	"github.com/cairn-storage/cairn/chaos/testproc"
)

// ErrWrongData is a response that contradicts an acknowledged write. No retry excuses it.
var ErrWrongData = errors.New("the response is not what was written")

const (
	// canaryResource is the name of the canaries' bucket and volume.
	canaryResource = "canaries"
	// canaryBlock is the size of a canary in the volume.
	canaryBlock = 16 << 10
	// recentKeys is how many of the S3 workload's objects are read with the canaries.
	recentKeys = 100
)

// ObjectSizes has a size for each way to store an object: in the metadata, as copies, and erasure-coded.
var ObjectSizes = []int{1 << 10, 32 << 10, SampleSize}

// Canaries are objects and volume blocks that are written once, and read after each loss that the
// cluster promised to survive. They have their own bucket and volume, where nothing is written
// at the moment of a loss: without a quorum, a write in flight may block the reads of its bucket.
// The methods must not be called concurrently.
type Canaries struct {
	log          *history.Log
	last         history.Value
	acknowledged Acknowledged
}

// Acknowledged is the data that was acknowledged by some moment.
type Acknowledged struct {
	Objects []Object
	Blocks  []history.Value // each is at the block of its number
	// Busy are objects of the S3 workload, whose bucket has writes in flight.
	Busy []Object
}

// NewCanaries makes the bucket and the volume. The log is that of the S3 workload.
func NewCanaries(ctx context.Context, c *testproc.Cluster, log *history.Log) (*Canaries, error) {
	gateways, err := NewGateways(c, c.Nodes())
	if err != nil {
		return nil, err
	}
	if err := gateways[0].CreateBucket(ctx, canaryResource); err != nil {
		return nil, err
	}
	_, err = c.Nodes()[0].Cairn(ctx, "volume", "create", canaryResource, "--size", "16GiB")
	return &Canaries{log: log}, err
}

// Write tries once to write an object of each size and a flushed block. It keeps those that are
// acknowledged, and returns the errors of the others.
func (c *Canaries) Write(ctx context.Context, g Gateway) error {
	var writes sync.WaitGroup
	objects := make([]Object, len(ObjectSizes))
	errs := make([]error, len(ObjectSizes))
	for i, size := range ObjectSizes {
		c.last++
		objects[i] = Object{canaryResource, fmt.Sprint(int64(c.last)), c.last, size}
		writes.Go(func() { errs[i] = g.Put(ctx, objects[i]) })
	}
	c.last++
	err := withCanaryVolume(ctx, g, func(volume *nbd.Client) error {
		return volume.Write(blockContent(c.last), int64(c.last)*canaryBlock, true)
	})
	if err == nil {
		c.acknowledged.Blocks = append(c.acknowledged.Blocks, c.last)
	}
	writes.Wait()
	for i, o := range objects {
		if errs[i] == nil {
			c.acknowledged.Objects = append(c.acknowledged.Objects, o)
		} else {
			err = fmt.Errorf("write %v: %w", o, errs[i])
		}
	}
	return err
}

// VolumeOwner returns the name of the node that serves the volume, or "" if the node asked cannot say.
func (c *Canaries) VolumeOwner(ctx context.Context, asked *testproc.Node) string {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	var volume struct {
		Owner string `json:"serving_node"`
	}
	out, err := asked.Cairn(ctx, "volume", "show", canaryResource, "--json")
	if err != nil || json.Unmarshal(out, &volume) != nil {
		return ""
	}
	return volume.Owner
}

// Acknowledged returns all canaries so far, and the newest objects that the S3 workload wrote once.
func (c *Canaries) Acknowledged() Acknowledged {
	a := Acknowledged{Objects: slices.Clone(c.acknowledged.Objects), Blocks: slices.Clone(c.acknowledged.Blocks)}
	for _, op := range slices.Backward(c.log.Ops()) {
		if len(a.Busy) == recentKeys {
			break
		}
		if op.Workload == "s3" && op.Key < 0 && op.Acknowledged() {
			a.Busy = append(a.Busy, Object{resource, strconv.Itoa(op.Key), op.Value, mixedSizes{}.size(op.Value)})
		}
	}
	return a
}

// VerifyObjects reads objects until one fails, and returns those that are not verified yet.
func (g Gateway) VerifyObjects(ctx context.Context, objects []Object) (left []Object, err error) {
	verified := make([]bool, len(objects))
	reads, ctx := errgroup.WithContext(ctx)
	reads.SetLimit(4)
	for i, o := range objects {
		reads.Go(func() error {
			if err := g.Verify(ctx, o); err != nil {
				return fmt.Errorf("read %v: %w", o, err)
			}
			verified[i] = true
			return nil
		})
	}
	err = reads.Wait()
	for i, o := range objects {
		if !verified[i] {
			left = append(left, o)
		}
	}
	return left, err
}

// VerifyBlocks reads canaries of the volume.
func (g Gateway) VerifyBlocks(ctx context.Context, blocks []history.Value) error {
	return withCanaryVolume(ctx, g, func(volume *nbd.Client) error {
		b := make([]byte, canaryBlock)
		for _, v := range blocks {
			if err := volume.Read(b, int64(v)*canaryBlock); err != nil {
				return fmt.Errorf("read block %d: %w", v, err)
			}
			if !bytes.Equal(b, blockContent(v)) {
				return fmt.Errorf("read block %d: %w", v, ErrWrongData)
			}
		}
		return nil
	})
}

func blockContent(v history.Value) []byte { return content(Object{Size: canaryBlock}, v) }

// volumeTime outlasts the takeover of a volume whose owner has died.
const volumeTime = 20 * time.Second

func withCanaryVolume(ctx context.Context, g Gateway, use func(*nbd.Client) error) error {
	ctx, cancel := context.WithTimeout(ctx, volumeTime)
	defer cancel()
	if err := WithVolume(ctx, g.Node, canaryResource, use); err != nil {
		return g.failed(fmt.Errorf("volume %s: %w", canaryResource, err))
	}
	return nil
}
