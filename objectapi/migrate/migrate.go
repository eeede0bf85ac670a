package migrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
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

// DefaultMaxDelete is the usual [Config.MaxDelete].
const DefaultMaxDelete = 30

// Config describes a run. Buckets are named as in the source.
type Config struct {
	From, To s3client.Client   // see [Source] and [Destination]
	Host     string            // of the source, with its port
	Key      string            // the access key of From
	Buckets  []string          // empty: all
	Rename   map[string]string // the names that buckets get in the cluster
	// Adopt are buckets that the user declares to be copies of the source's, with all their settings.
	Adopt    []string
	Parallel int // how many transfers run at once
	DryRun   bool
	NoDelete bool
	// SourceIsCurrent is the user's word that the source has lost nothing; see [Migration.Doubt].
	SourceIsCurrent bool
	// MaxDelete is how many percent of a bucket's copies a run may remove; 0: [DefaultMaxDelete].
	MaxDelete int
	// Report is called, concurrently, for everything that is not carried over as it is.
	Report func(Finding)
}

// Migration is one run.
type Migration struct {
	Config
	Progress Progress

	minio          bool        // the source is
	hidesBuckets   bool        // it may, from this key
	listsTags      bool        // its listings have the tags of all versions
	server         serverState // at the start of the run
	sourceDoubt    string
	buckets        []*bucket
	foreign        []string
	renamed        map[string]string
	otherSource    bool
	firstHost      string
	neighbors      []Neighbor
	streams        *semaphore.Weighted
	failuresInARow atomic.Int64
	firstRetry     time.Duration
}

// Prepare checks both sides, and decides which of the cluster's buckets are copies of the source's.
// It changes nothing.
func Prepare(ctx context.Context, cfg Config) (*Migration, error) {
	m := &Migration{Config: cfg, streams: semaphore.NewWeighted(int64(cfg.Parallel)), firstRetry: firstRetry}
	m.MaxDelete = cmp.Or(m.MaxDelete, DefaultMaxDelete)
	ours, _, err := listBuckets(ctx, m.To)
	if err != nil {
		return nil, err
	}
	theirs, err := m.sourceBuckets(ctx)
	if err != nil {
		return nil, err
	}
	all := len(m.Buckets) == 0
	if all {
		m.Buckets = slices.Collect(maps.Keys(theirs))
	}
	m.Buckets = slices.Compact(slices.Sorted(slices.Values(m.Buckets)))
	for _, name := range slices.Concat(m.Buckets, m.Adopt, slices.Sorted(maps.Keys(m.Rename))) {
		if _, found := theirs[name]; !found {
			return nil, &store.Error{Op: "find bucket", Kind: store.KindNotFound, Resource: name, Hint: "the source has no such bucket; name none to migrate all"}
		}
	}
	if m.minio {
		if err := m.inspectMinIO(ctx, all); err != nil {
			return nil, err
		}
	}
	if err := m.match(ctx, ours, theirs, all); err != nil {
		return nil, err
	}
	if err := m.assess(ctx); err != nil {
		return nil, err
	}
	return m, nil
}

// ForeignBuckets returns the account's buckets that are not from the source.
func (m *Migration) ForeignBuckets() []string { return m.foreign }

// Renamed returns the cluster's names of those buckets that have another in the source.
func (m *Migration) Renamed() map[string]string { return m.renamed }

// OtherSource reports that earlier runs found another store at the source's address.
func (m *Migration) OtherSource() bool { return m.otherSource }

// sourceBuckets returns the creation times of the source's buckets by their names.
func (m *Migration) sourceBuckets(ctx context.Context) (map[string]string, error) {
	theirs, owner, err := listBuckets(ctx, m.From)
	m.minio = owner == "minio"
	if err == nil {
		return theirs, nil
	}
	if s3client.Code(err) != "AccessDenied" || len(m.Buckets) == 0 {
		return nil, explainSource("list the source's buckets", err)
	}
	theirs = map[string]string{} // the key is for the named buckets only
	for _, name := range m.Buckets {
		h, err := m.do(ctx, m.From, s3client.Request{Method: http.MethodGet, Bucket: name, Query: query("", "max-keys", "1")}, nil)
		if err != nil {
			return nil, explainSource("list the source's bucket "+name, err)
		}
		theirs[name] = ""
		m.minio = h.Get("Server") == "MinIO"
	}
	return theirs, nil
}

// listBuckets repeats only a response that breaks off, so that a wrong address fails at once.
func listBuckets(ctx context.Context, c s3client.Client) (created map[string]string, owner string, err error) {
	created = map[string]string{}
	for token, try := "", 1; ; {
		var page struct {
			XMLName struct{}                              `xml:"ListAllMyBucketsResult"`
			Buckets []struct{ Name, CreationDate string } `xml:"Buckets>Bucket"`
			Owner   string                                `xml:"Owner>DisplayName"`
			Token   string                                `xml:"ContinuationToken"`
		}
		_, err := c.Do(ctx, s3client.Request{Method: http.MethodGet, Query: query("", "continuation-token", token)}, &page)
		if outbound.BrokeOff(err) && try < attempts {
			try++
			continue
		}
		if err != nil {
			return nil, "", err
		}
		for _, b := range page.Buckets {
			created[b.Name] = b.CreationDate
		}
		if page.Token == "" || page.Token == token {
			return created, page.Owner, nil
		}
		token = page.Token
	}
}

// explainSource says what to do about the source's error.
func explainSource(op string, err error) error {
	e := &store.Error{Op: op, Kind: store.KindUnavailable, Err: err, Hint: "check that --from is the address of the S3 API, not of a web console"}
	switch code := s3client.Code(err); {
	case errors.Is(err, context.Canceled):
		return err
	case code == "AuthorizationHeaderMalformed" || code == "InvalidRegion" || s3client.Status(err) == http.StatusMovedPermanently:
		e.Kind = store.KindInvalid
		e.Hint = "give the source's region with --region, and that region's address with --from"
	case code == "RequestTimeTooSkewed":
		e.Kind = store.KindDenied
		e.Hint = "set the clocks of this machine and of the source"
	case code == "NoSuchBucket":
		e.Kind = store.KindNotFound
		e.Hint = "check the bucket's name"
	case code == "AccessDenied":
		e.Kind = store.KindDenied
		e.Hint = "use a key that may read everything, or name the buckets that it may read"
	case s3client.Status(err) == http.StatusForbidden || outbound.Classify(s3client.Status(err), code) == outbound.Setup:
		e.Kind = store.KindDenied
		e.Hint = "check the source's access key and secret"
	}
	return e
}

// Run migrates the buckets. It reports a bucket that fails and continues with the next, unless a
// store no longer responds.
func (m *Migration) Run(ctx context.Context) error {
	var ready []*bucket
	for _, b := range m.buckets {
		if b.refused == nil {
			ready = append(ready, b)
		} else if err := m.bucketFailed(ctx, b, b.refused); err != nil {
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
	return m.recheckMinIO(ctx)
}

func (m *Migration) bucketFailed(ctx context.Context, b *bucket, err error) error {
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case superseded(err):
		return fmt.Errorf("another run has taken over the bucket %s; let it end, then run the command again", b.target)
	case temporary(err):
		return &store.Error{Op: "migrate", Kind: store.KindUnavailable, Resource: b.name, Err: err, Hint: "run the command again to continue"}
	}
	m.Report(Finding{Bucket: b.name, Problem: err.Error(), Failed: true, Omission: "bucket"})
	return nil
}
