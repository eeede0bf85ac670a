package replication

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"github.com/cairn-storage/cairn/internal/outbound"
	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/objectapi/targets"
	"github.com/cairn-storage/cairn/store"
)

// stall is how long another store may take and send nothing.
const stall = outbound.Stall

// link is the way to a destination. It may be used concurrently.
type link struct {
	Address
	client s3client.Client
	cairn  bool // it takes replicas; else it is any store, which gets plain writes
	scrub  func(error) error
	close  func()
}

// OpenTarget returns the target that an address names for a bucket's owner. Errors:
// [store.KindNotFound], [store.KindInvalid], and those of [targets.Registry.Open].
func OpenTarget(ctx context.Context, registry *targets.Registry, owner, name string) (*targets.Target, error) {
	t, err := registry.Open(ctx, owner, name)
	if err == nil && t.Kind != targets.S3 {
		err = store.Errorf(store.KindInvalid, "open target", "%s is of the kind %s, not s3", name, t.Kind)
	}
	return t, err
}

func linkTo(t *targets.Target) *link {
	c, u := t.Client(), t.URL()
	signed := &s3client.Signed{
		Next: outbound.Doer(c.Do), AccessKey: t.Secret(targets.AccessKey), Secret: t.Secret(targets.SecretKey),
		Token: t.Secret(targets.SessionToken), Region: cmp.Or(t.Option("region"), "us-east-1"), Stall: stall,
	}
	return &link{client: s3client.Client{Transport: signed, Endpoint: u.Scheme + "://" + u.Host}, scrub: t.Scrub, close: c.Close}
}

// Probe tries whether a target of the kind s3 answers and knows its key. A key that may not list
// buckets is still a good one.
func Probe(ctx context.Context, t *targets.Target) error {
	l := linkTo(t)
	defer l.close()
	_, err := l.client.Do(ctx, s3client.Request{Method: http.MethodGet}, nil)
	if s3client.Code(err) == "AccessDenied" {
		return nil
	}
	return t.Scrub(err)
}

// connect returns the link to a destination that answers and can take replicas.
func (r *run) connect(ctx context.Context, arn string) (*link, error) {
	to, _ := ParseARN(arn)
	if to.Target == "" { // it is not asked, which the policies in AWS's guide do not allow a role
		return &link{Address: to, client: r.client, cairn: true, scrub: func(err error) error { return err }, close: func() {}}, nil
	}
	t, err := OpenTarget(ctx, r.Targets, r.bucket.Owner, to.Target)
	if err != nil {
		return nil, err
	}
	l := linkTo(t)
	l.Address = to
	if err := l.ask(ctx); err != nil {
		l.close()
		return nil, l.scrub(fmt.Errorf("GetBucketVersioning: %w", err))
	}
	return l, nil
}

// ask finds out what kind of store the destination is. A refusal proves nothing: plain writes to
// a Cairn that replicates back would go round for ever.
func (l *link) ask(ctx context.Context) error {
	var versioning struct{ Status string }
	h, err := l.client.Do(ctx, s3client.Request{Method: http.MethodGet, Bucket: l.Bucket, Query: url.Values{"versioning": {""}}}, &versioning)
	if s3client.Status(err) == http.StatusNotImplemented {
		return nil
	}
	if l.cairn = h.Get(SupportHeader) != ""; l.cairn && versioning.Status != enabled {
		return errors.New("the destination must have versioning enabled")
	}
	return err
}

// refusal is why a version cannot be replicated, however often it is tried.
type refusal struct {
	reason string // as AWS names it in events
	error
}

// judge returns a [*refusal] for what a store has answered about this one version. All else
// passes, or is the same for all versions, which wait until it is mended.
func judge(reason string, err error) error {
	if code := s3client.Code(err); code == "NoSuchUpload" || outbound.Classify(s3client.Status(err), code) == outbound.Setup {
		return err
	}
	if _, judged := errors.AsType[*refusal](err); judged || s3client.Temporary(err) || s3client.Status(err) < http.StatusBadRequest {
		return err
	}
	return &refusal{reason, err}
}
