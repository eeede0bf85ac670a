package migrate

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/cairn-storage/cairn/internal/outbound"
	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/store"
)

// MaxParallel bounds [Config.Parallel].
const MaxParallel = 256

// Config describes a run.
type Config struct {
	From, To s3client.Client // see [Source] and [Destination]
	Buckets  []string        // empty: all
	Parallel int             // how many transfers run at once
	DryRun   bool
	// Report is called, concurrently, for everything that is not carried over as it is.
	Report func(Finding)
}

// Finding is something that was not carried over, or not exactly.
type Finding struct {
	Bucket  string `json:"bucket,omitempty"`
	Key     string `json:"key,omitempty"`
	Version string `json:"version,omitempty"` // in the source
	Entity  string `json:"entity,omitempty"`  // such as "user ann"
	Problem string `json:"problem"`
	Failed  bool   `json:"failed"` // data is missing, and another run may bring it
}

// Migration is one run.
type Migration struct {
	Config
	Progress Progress

	minio          bool // the source is
	buckets        []*bucket
	foreign        []string
	streams        *semaphore.Weighted
	failuresInARow atomic.Int64
	firstRetry     time.Duration
}

// Prepare checks both sides and finds the buckets. It changes nothing.
func Prepare(ctx context.Context, cfg Config) (*Migration, error) {
	m := &Migration{Config: cfg, streams: semaphore.NewWeighted(int64(cfg.Parallel)), firstRetry: firstRetry}
	ours, _, err := listBuckets(ctx, m.To)
	if err != nil {
		return nil, err
	}
	theirs, owner, err := listBuckets(ctx, m.From)
	switch {
	case codeOf(err) == "AccessDenied" && len(cfg.Buckets) > 0: // the key is for these buckets only
		theirs = cfg.Buckets
		for _, name := range theirs {
			if _, err := m.From.Do(ctx, s3client.Request{Method: http.MethodGet, Bucket: name, Query: query("", "max-keys", "1")}, nil); err != nil {
				return nil, explainSource("list the source's bucket "+name, err)
			}
		}
	case err != nil:
		return nil, explainSource("list the source's buckets", err)
	}
	m.minio = owner == "minio"
	if len(m.Buckets) == 0 {
		m.Buckets = theirs
	}
	m.Buckets = slices.Compact(slices.Sorted(slices.Values(m.Buckets)))
	for _, name := range m.Buckets {
		if !slices.Contains(theirs, name) {
			return nil, &store.Error{Op: "find bucket", Kind: store.KindNotFound, Resource: name, Hint: "the source has no such bucket; name none to migrate all"}
		}
	}
	for _, name := range ours {
		foreign := !slices.Contains(theirs, name)
		if !foreign {
			if foreign, err = m.occupied(ctx, name); err != nil {
				return nil, fmt.Errorf("list the cluster's bucket %s: %w", name, err)
			}
		}
		if foreign {
			m.foreign = append(m.foreign, name)
		}
	}
	for _, name := range m.Buckets {
		m.buckets = append(m.buckets, &bucket{Migration: m, name: name, exists: slices.Contains(ours, name)})
	}
	return m, nil
}

// ForeignBuckets returns the account's buckets that are not from the source.
func (m *Migration) ForeignBuckets() []string { return m.foreign }

func listBuckets(ctx context.Context, c s3client.Client) (names []string, owner string, err error) {
	for token := ""; ; {
		var page struct {
			XMLName struct{} `xml:"ListAllMyBucketsResult"`
			Names   []string `xml:"Buckets>Bucket>Name"`
			Owner   string   `xml:"Owner>DisplayName"`
			Token   string   `xml:"ContinuationToken"`
		}
		if _, err := c.Do(ctx, s3client.Request{Method: http.MethodGet, Query: query("", "continuation-token", token)}, &page); err != nil {
			return nil, "", err
		}
		if names = append(names, page.Names...); page.Token == "" || page.Token == token {
			return names, page.Owner, nil
		}
		token = page.Token
	}
}

// explainSource says what to do about the source's error.
func explainSource(op string, err error) error {
	e := &store.Error{Op: op, Kind: store.KindUnavailable, Err: err, Hint: "check that --from is the address of the S3 API, not of a web console"}
	switch code := codeOf(err); {
	case errors.Is(err, context.Canceled):
		return err
	case code == "AuthorizationHeaderMalformed" || code == "InvalidRegion" || s3client.Status(err) == http.StatusMovedPermanently:
		e.Kind, e.Hint = store.KindInvalid, "give the source's region with --region, and that region's address with --from"
	case code == "RequestTimeTooSkewed":
		e.Kind, e.Hint = store.KindDenied, "set the clocks of this machine and of the source"
	case code == "NoSuchBucket":
		e.Kind, e.Hint = store.KindNotFound, "check the bucket's name"
	case code == "AccessDenied":
		e.Kind, e.Hint = store.KindDenied, "use a key that may read everything, or name the buckets that it may read"
	case s3client.Status(err) == http.StatusForbidden || outbound.Classify(s3client.Status(err), code) == outbound.Setup:
		e.Kind, e.Hint = store.KindDenied, "check the source's access key and secret"
	}
	return e
}

// occupied reports whether a bucket of the cluster has objects, and none from a migration on its first page.
func (m *Migration) occupied(ctx context.Context, name string) (bool, error) {
	p, err := m.clusterListing(name).fetch(ctx, &page{})
	if temporary(err) {
		return false, err
	} else if err != nil { // its policy denies the listing, say
		return true, nil
	}
	return len(p.Entries) > 0 && !slices.ContainsFunc(p.Entries, func(v version) bool { return v.Imported != nil }), nil
}

// Run migrates the buckets. It reports a bucket that fails and continues with the next, unless a
// store no longer responds.
func (m *Migration) Run(ctx context.Context) error {
	var ready []*bucket
	for _, b := range m.buckets {
		err := b.inspect(ctx)
		if err == nil && slices.Contains(m.foreign, b.name) {
			// Its policy and lifecycle rules would apply to these objects.
			err = permanent{errors.New("the cluster has a bucket of this name with other objects; empty it, or delete it")}
		}
		if err == nil {
			ready = append(ready, b)
		} else if err := m.bucketFailed(ctx, b, err); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithCancel(ctx)
	var measuring sync.WaitGroup
	defer measuring.Wait()
	defer cancel()
	if !m.DryRun {
		measuring.Go(func() { m.measure(ctx, ready) })
	}
	for _, b := range ready {
		if err := b.run(ctx); err != nil {
			if err := m.bucketFailed(ctx, b, err); err != nil {
				return err
			}
		}
	}
	return nil
}

func (m *Migration) bucketFailed(ctx context.Context, b *bucket, err error) error {
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case temporary(err):
		return &store.Error{Op: "migrate", Kind: store.KindUnavailable, Resource: b.name, Err: err, Hint: "run the command again to continue"}
	}
	m.Report(Finding{Bucket: b.name, Problem: err.Error(), Failed: true})
	return nil
}
