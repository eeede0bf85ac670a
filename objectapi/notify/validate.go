package notify

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/targets"
	"github.com/cairn-storage/cairn/store"
)

const (
	// testTime bounds testing all destinations of a configuration, testsAtOnce at a time.
	testTime    = 15 * time.Second
	testsAtOnce = 8
)

// Check refuses a configuration with a destination that cannot be this bucket's.
func (n *Notifier) Check(b *bucket.Bucket, c *Config) error {
	account := iam.AccountID(b.Owner)
	for _, r := range c.rules {
		if r.to.Region != "" && r.to.Region != n.Region {
			return invalid("The notification destination service region is not valid for the bucket location constraint. It is "+n.Region+".", "ARN", r.to.text)
		}
		if r.to.Account != "" && r.to.Account != account {
			return invalid("The notification destination must be in the account of the bucket's owner, which is "+account+".", "ARN", r.to.text)
		}
	}
	return nil
}

// Validate refuses a configuration whose destinations do not work. Queues and topics are sent an
// s3:TestEvent; as at AWS, functions and EventBridge are not, and only have to be there.
func (n *Notifier) Validate(ctx context.Context, b *bucket.Bucket, c *Config, requestID string) error {
	wanted := map[string]bool{} // whether to test them, by name
	for _, r := range c.rules {
		wanted[r.to.Target] = wanted[r.to.Target] || r.to.Service != lambda
	}
	var found []*targets.Target
	for name := range c.targets {
		t, err := n.Targets.Open(ctx, b.Owner, name)
		_, byARN := wanted[name]
		switch {
		case store.Is(err, store.KindNotFound):
			return unable(name, "the bucket's owner has no such target; the operator adds it with `cairn target add`")
		case err != nil:
			return err
		case t.Kind == targets.S3, t.Kind == targets.EventBridge && byARN:
			return unable(name, fmt.Sprintf("a target of kind %s cannot be used here", t.Kind))
		case wanted[name]:
			found = append(found, t)
		}
	}
	return n.test(ctx, b, found, requestID)
}

func (n *Notifier) test(ctx context.Context, b *bucket.Bucket, all []*targets.Target, requestID string) error {
	ctx, cancel := context.WithTimeout(ctx, testTime)
	defer cancel()
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(testsAtOnce)
	for _, t := range all {
		g.Go(func() error {
			if err := n.Connect.Test(ctx, t, b.Name, requestID); err != nil {
				// The cause may tell of the network behind the cluster.
				return unable(t.Name, "it did not accept a test event; the operator can see why with `cairn target test`").Because(err)
			}
			return nil
		})
	}
	return g.Wait()
}

func unable(target, why string) *s3err.Error {
	return s3err.Msg(s3err.InvalidArgument, "Unable to validate the following destination configurations: "+target+": "+why).
		With("ArgumentName1", target).With("ArgumentValue1", why)
}
