package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/retry"
)

const (
	// reshapeRest is the rest after each change and each listing.
	reshapeRest = time.Second
	// landmarks is the number of objects that never change. They lie between the other keys.
	landmarks = 60
)

// Reshaper splits, moves and merges the ranges that the other clients use. Meanwhile it lists the
// bucket, and checks that no key is missed or repeated.
type Reshaper struct {
	// Counts may be read after Run has returned.
	Counts RangeCounts
	// Files are the clients of the filesystem, if there is one. Set it before Run.
	Files    *Workload
	Throttle *Throttle

	cluster   *testproc.Cluster
	objects   *Workload
	gateways  []*s3.Client
	landmarks []string // in order
}

// RangeCounts are the changes that a [Reshaper] saw completed, and the pages that it checked.
type RangeCounts struct {
	Splits int `json:"splits"`
	Moves  int `json:"moves"`
	Merges int `json:"merges"`
	Pages  int `json:"listed_pages"`
	// FileSplits are those of Splits that divided the filesystem.
	FileSplits int `json:"filesystem_splits"`
}

// NewReshaper adds its landmarks to the bucket of objects.
func NewReshaper(ctx context.Context, c *testproc.Cluster, objects *Workload) (*Reshaper, error) {
	gateways, err := s3Clients(c)
	r := &Reshaper{cluster: c, objects: objects, gateways: gateways}
	for i := 0; i < landmarks && err == nil; i++ {
		r.landmarks = append(r.landmarks, fmt.Sprint(i-landmarks/6, ".landmark"))
		_, err = gateways[0].PutObject(ctx, &s3.PutObjectInput{Bucket: aws.String(resource), Key: &r.landmarks[i]})
	}
	slices.Sort(r.landmarks)
	return r, err
}

// Run works until ctx ends or a listing is wrong. Requests may fail: faults are under way.
func (r *Reshaper) Run(ctx context.Context, seed uint64) error {
	g, ctx := errgroup.WithContext(ctx)
	nodes := slices.Clone(r.cluster.Nodes())
	g.Go(func() error {
		for rng := rand.New(rand.NewPCG(seed, clients)); r.Throttle.rest(ctx, reshapeRest) == nil; {
			if api, err := nodes[rng.IntN(len(nodes))].AdminClient(); err == nil {
				r.change(ctx, api, rng)
			}
		}
		return nil
	})
	g.Go(func() (err error) {
		for rng := rand.New(rand.NewPCG(seed, clients+1)); err == nil && r.Throttle.rest(ctx, reshapeRest) == nil; {
			err = r.list(ctx, rng)
		}
		return err
	})
	return g.Wait()
}

func (r *Reshaper) change(ctx context.Context, api *client.Client, rng *rand.Rand) {
	const groups = 3 // the default
	ctx, cancel := context.WithTimeout(ctx, 2*requestTime)
	defer cancel()
	name := []string{"", "", "", "fs:", "fs:", "volume:"}[rng.IntN(6)] + resource
	list, err := api.Ranges(ctx, name)
	if err != nil {
		return
	}
	key := ""
	if name == resource {
		key = strconv.Itoa(int(r.objects.turns.Load() / opsPerKey))
	}
	x := NextRangeChange(list.Ranges, key, groups, rng)
	if name == "fs:"+resource && r.Files != nil {
		x = nextFileChange(list.Ranges, int(r.Files.turns.Load()/opsPerKey), groups, rng)
	}
	req := client.RangeRequest{Name: name, Key: x.Key, Group: x.To}
	switch {
	case x.To != 0:
		if moved(ctx, api, req) {
			r.Counts.Moves++
		}
	case x.Merge:
		if _, err := api.MergeRanges(ctx, req); err == nil {
			r.Counts.Merges++
		}
	default:
		if _, err := api.SplitRange(ctx, req); err == nil {
			r.Counts.Splits++
			if name != resource {
				r.Counts.FileSplits++
			}
		}
	}
}

// moved moves a range, and reports whether it has arrived.
func moved(ctx context.Context, api *client.Client, req client.RangeRequest) bool {
	list, err := api.MoveRange(ctx, req)
	for ; err == nil && retry.Sleep(ctx, 200*time.Millisecond) == nil; list, err = api.Ranges(ctx, req.Name) {
		if r := rangeOf(list.Ranges, req.Key); r.MovingTo == 0 {
			return r.Group == req.Group
		}
	}
	return false
}

// RangeChange moves the range of Key to a group, merges the range that begins there, or else splits.
type RangeChange struct {
	Key   string
	To    uint32
	Merge bool
}

// NextRangeChange draws a change of a namespace's ranges that keeps them few, and often concerns
// a key that is in use. Without a key it only moves. The groups are numbered from 1.
func NextRangeChange(ranges []client.Range, key string, groups uint32, rng *rand.Rand) RangeChange {
	const mostRanges = 3
	busy := rangeOf(ranges, key)
	switch {
	case len(ranges) > mostRanges:
		i := 1 + rng.IntN(len(ranges)-1)
		if to := ranges[i-1].Group; to != ranges[i].Group {
			return RangeChange{Key: ranges[i].Start, To: to}
		}
		return RangeChange{Key: ranges[i].Start, Merge: true}
	case key != busy.Start && rng.IntN(2) == 0:
		return RangeChange{Key: key}
	}
	return RangeChange{Key: key, To: 1 + (busy.Group+rng.Uint32N(groups-1))%groups}
}

// nextFileChange is NextRangeChange for the filesystem, which is split at the directories that its clients use.
func nextFileChange(ranges []client.Range, key int, groups uint32, rng *rand.Rand) RangeChange {
	if len(ranges) < 4 {
		return RangeChange{Key: "/" + []string{draftDir(1, key), draftDir(2, key), smallHome(0), smallHome(1)}[rng.IntN(4)]}
	}
	i := rng.IntN(len(ranges))
	if rng.IntN(2) == 0 {
		return RangeChange{Key: ranges[i].Start, To: 1 + (ranges[i].Group+rng.Uint32N(groups-1))%groups}
	}
	return NextRangeChange(ranges, ranges[i].Start, groups, rng)
}

func rangeOf(ranges []client.Range, key string) client.Range {
	for _, r := range ranges {
		if r.End == "" || key < r.End {
			return r
		}
	}
	return client.Range{}
}

// list reads some pages, each through any gateway.
func (r *Reshaper) list(ctx context.Context, rng *rand.Rand) error {
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	after := r.landmarks[rng.IntN(landmarks)]
	in := &s3.ListObjectsV2Input{Bucket: aws.String(resource), StartAfter: aws.String(after), MaxKeys: aws.Int32(1 + rng.Int32N(50))}
	for range 5 {
		out, err := r.gateways[rng.IntN(len(r.gateways))].ListObjectsV2(ctx, in)
		if err != nil {
			return nil
		}
		var keys []string
		for _, o := range out.Contents {
			keys = append(keys, aws.ToString(o.Key))
		}
		more := aws.ToBool(out.IsTruncated)
		if err := CheckPage(r.landmarks, after, keys, more); err != nil {
			return err
		}
		r.Counts.Pages++
		if !more {
			break
		}
		in.ContinuationToken = out.NextContinuationToken
		after = keys[len(keys)-1]
	}
	return nil
}

// CheckPage checks a page that lists the keys after a key. They must ascend, and include each of the
// landmarks up to the page's end.
func CheckPage(landmarks []string, after string, keys []string, more bool) error {
	last := after
	for _, key := range keys {
		if key <= last {
			return fmt.Errorf("a listing has %q after %q", key, last)
		}
		last = key
	}
	if more && len(keys) == 0 {
		return fmt.Errorf("the page after %q is empty, but not the last", after)
	}
	for _, key := range landmarks {
		if key > after && (key < last || !more) && !slices.Contains(keys, key) {
			return fmt.Errorf("the listing after %q misses %q", after, key)
		}
	}
	return nil
}
