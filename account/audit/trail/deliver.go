package trail

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/table"
	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/store"
)

const (
	// fileEvery is the time between log files that are not full.
	fileEvery = time.Minute
	// A digest covers digestEvery, or ends early at digestFiles files.
	digestEvery = time.Hour
	digestFiles = 100
	// stepTime bounds the delivery of one object.
	stepTime = 30 * time.Second
	// settling is how long after a trail was stopped records may still come for it.
	settling = 2 * lastWords

	// While a trail cannot deliver, its queue is kept from growing for ever.
	keepManagement = 30 * 24 * time.Hour
	keepData       = 6 * time.Hour
	keepDeleted    = 24 * time.Hour
)

// Deliverer takes what is queued for trails to their buckets. It has no state of its own: any number
// may work on one trail.
type Deliverer struct {
	Registry *Registry
	Table    *table.Table
	Sealer   Sealer
	// Transport leads to S3 as a caller.
	Transport func(*iam.Identity) http.RoundTripper
	Region    string
	Now       func() time.Time
	Objects   *prometheus.CounterVec // see [NewCounter]
}

// NewCounter returns the metric of deliverers, for the caller to register.
func NewCounter() *prometheus.CounterVec {
	c := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "cairn_audit_deliveries_total", Help: "Attempts to deliver a trail's log file or digest.",
	}, []string{"outcome"})
	c.WithLabelValues("delivered")
	c.WithLabelValues("failed")
	return c
}

// maxSteps bounds a call of Deliver, so that a busy trail does not keep others waiting.
const maxSteps = 200

// Deliver does what is due for a trail. If another gateway changes its state meanwhile, it leaves it to that one.
func (d *Deliverer) Deliver(ctx context.Context, account, id string) error {
	hurry := false
	for range maxSteps {
		v := d.Registry.view.Load()
		trails := v.trails[account]
		i := slices.IndexFunc(trails, func(t Trail) bool { return t.ID == id })
		if i < 0 {
			return nil
		}
		step, cancel := context.WithTimeout(ctx, stepTime)
		more, err := d.step(step, &trails[i], v.gens[account], &hurry)
		if cancel(); store.Is(err, store.KindConflict) {
			return nil
		} else if err != nil {
			return fmt.Errorf("trail %s: %w", trails[i].ARN(d.Region), err)
		} else if !more {
			break
		}
	}
	return nil
}

// step delivers one object at most, by the settings of a generation. hurry is set while log files are full.
func (d *Deliverer) step(ctx context.Context, t *Trail, gen uint64, hurry *bool) (more bool, err error) {
	s, err := load(ctx, d.Table, t)
	if err != nil {
		return false, err
	}
	if gen < s.Gen {
		// Either this copy of the settings is old, or a restore or recovery has lost the newer ones.
		current, err := d.Registry.names.ReadName(ctx, store.NameTrails, t.Account())
		if err != nil || current.Gen != gen {
			return false, err
		}
	}
	s.Gen = gen
	now := d.Now().UTC().Truncate(time.Second)
	signing, settled := t.Logging && t.Validation, t.Logging || now.Sub(t.Stopped) > settling
	switch {
	case s.Pending != nil && !t.Deleted.IsZero() && now.Sub(t.Deleted) > keepDeleted && s.outcome(s.Pending).Error != "":
		return false, d.remove(ctx, t)
	case s.Pending != nil:
		return d.resume(ctx, t, s, now)
	case signing && s.Start.IsZero():
		s.begin(now)
		return true, s.save(ctx, d.Table, t, table.Batch{})
	case !s.Start.IsZero() && !now.Before(s.Start.Add(digestEvery)):
		return true, d.sendDigest(ctx, t, s, s.Start.Add(digestEvery), false, now)
	case len(s.Files) >= digestFiles:
		return true, d.sendDigest(ctx, t, s, later(now, s.Start.Add(time.Second)), false, now)
	case !*hurry && t.Logging && now.Sub(s.Logs.Delivered).Abs() < fileEvery:
		return false, nil
	}
	f, err := d.makeLogFile(ctx, t, now)
	switch {
	case err != nil:
		return false, err
	case f != nil:
		s.Pending, *hurry = f.object, f.full
		return true, d.send(ctx, t, s, f.body, table.Batch{Delete: f.rows}, now)
	case signing || !settled:
		return false, nil
	case !s.Start.IsZero():
		return true, d.sendDigest(ctx, t, s, later(now, s.Start.Add(time.Second)), true, now)
	case !t.Deleted.IsZero():
		return false, d.remove(ctx, t)
	}
	return false, nil
}

func (d *Deliverer) sendDigest(ctx context.Context, t *Trail, s *state, end time.Time, last bool, now time.Time) error {
	o, body, err := d.makeDigest(ctx, t, s, end)
	if err != nil {
		return err
	}
	s.Pending, o.Last = o, last
	return d.send(ctx, t, s, body, table.Batch{}, now)
}

// resume takes over an object whose delivery has failed or was cut short.
func (d *Deliverer) resume(ctx context.Context, t *Trail, s *state, now time.Time) (more bool, err error) {
	if o := s.Pending; o.To != t.Destination && s.outcome(o).Error != "" {
		if o.isDigest() {
			return true, d.sendDigest(ctx, t, s, o.End, o.Last, now)
		}
		o.address(t, d.Region, now)
	}
	// If these are the bytes of a later object, the state has changed too, and send fails at once.
	body, err := d.Table.Get(ctx, t.Account(), t.pendingKey())
	if err != nil {
		return false, err
	}
	return true, d.send(ctx, t, s, body, table.Batch{}, now)
}

// send does the three steps of the package's comment for what is pending in s.
func (d *Deliverer) send(ctx context.Context, t *Trail, s *state, body []byte, with table.Batch, now time.Time) error {
	with.Put = []table.Row{{Key: t.pendingKey(), Value: body}}
	if err := s.save(ctx, d.Table, t, with); err != nil {
		return err
	}
	refusal := d.put(ctx, t, s.Pending, body)
	if refusal == nil {
		d.Objects.WithLabelValues("delivered").Inc()
		s.delivered(t.Validation, now)
		return s.save(ctx, d.Table, t, table.Batch{Delete: [][]byte{t.pendingKey()}})
	}
	d.Objects.WithLabelValues("failed").Inc()
	outcome := s.outcome(s.Pending)
	outcome.Attempted, outcome.Error = now, "InternalError"
	if e, ok := errors.AsType[*s3client.Error](refusal); ok {
		outcome.Error = e.Code
	}
	err := errors.Join(refusal, s.save(ctx, d.Table, t, table.Batch{}))
	for class, keep := range map[byte]time.Duration{management: keepManagement, data: keepData} {
		err = errors.Join(err, d.Table.Drop(ctx, t.Account(), append(t.queueKey(), class), t.queueKeyAt(class, now.Add(-keep))))
	}
	return err
}

func (d *Deliverer) put(ctx context.Context, t *Trail, o *object, body []byte) error {
	h := http.Header{"Content-Type": {"application/json"}, "Content-Encoding": {"gzip"}, "X-Amz-Acl": {"bucket-owner-full-control"}}
	if o.isDigest() {
		h.Set("X-Amz-Meta-Signature", o.Signature)
		h.Set("X-Amz-Meta-Signature-Algorithm", signatureAlgorithm)
	} else if o.To.KeyID != "" {
		h.Set("X-Amz-Server-Side-Encryption", "aws:kms")
		h.Set("X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id", o.To.KeyID)
		// Key policies that are written for CloudTrail ask for it.
		bound := fmt.Appendf(nil, `{"aws:cloudtrail:arn":%q}`, t.ARN(d.Region))
		h.Set("X-Amz-Server-Side-Encryption-Context", base64.StdEncoding.EncodeToString(bound))
	}
	who := iam.ServiceCall{Principal: audit.TrailService, SourceARN: t.ARN(d.Region), SourceOwner: t.Owner}
	_, err := s3client.Client{Transport: d.Transport(who.Identity())}.Do(ctx,
		s3client.Request{Method: http.MethodPut, Bucket: o.Bucket, Key: o.Key, Header: h, Document: body}, nil)
	return err
}

// Probe finds out whether a trail can deliver, as AWS does: it puts an empty object under the name of
// the folder of its logs. A refusal is an [*s3client.Error].
func (d *Deliverer) Probe(ctx context.Context, t *Trail) error {
	return d.put(ctx, t, &object{file: file{Bucket: t.Bucket, Key: t.folder(logFolder)}, To: t.Destination}, []byte{})
}

// remove forgets a deleted trail. Its rows go first, or nobody would come for them.
func (d *Deliverer) remove(ctx context.Context, t *Trail) error {
	err := d.Table.Drop(ctx, t.Account(), t.queue().From, t.queue().To)
	if err == nil {
		err = d.Table.Write(ctx, t.Account(), table.Batch{Delete: [][]byte{t.stateKey(), t.pendingKey()}})
	}
	if err != nil {
		return err
	}
	return d.Registry.Change(ctx, t.Account(), func(all []Trail) ([]Trail, error) {
		return slices.DeleteFunc(all, func(o Trail) bool { return o.ID == t.ID }), nil
	})
}
