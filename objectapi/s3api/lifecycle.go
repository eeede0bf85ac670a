package s3api

import (
	"cmp"
	"net/url"
	"time"

	"github.com/cairn-storage/cairn/objectapi/accesslog"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/calendar"
	"github.com/cairn-storage/cairn/objectapi/lifecycle"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
	"github.com/cairn-storage/cairn/objectapi/tiering"
)

const minimumSizeHeader = "x-amz-transition-default-minimum-object-size"

var lifecycleSetting = setting[lifecycle.Config]{
	Setting: lifecycle.Setting, root: lifecycle.Root, admit: (*lifecycle.Config).CheckNew, check: checkLifecycle,
}

// startLifecycle needs the gateway's jobs.
func (g *Gateway) startLifecycle(cfg *Config) {
	g.lifecycle = lifecycle.Start(lifecycle.Options{
		Buckets: g.buckets, Jobs: g.jobs, Rows: g.rowsOf, Move: g.move, Done: g.logAction,
		Pace: tiering.Pace{Day: calendar.Day(cfg.Day), Standard: cfg.RestoreTime}, Now: cfg.Now,
		Logger: cfg.Logger, Metrics: g.observer.lifecycle,
	})
}

// logAction adds what a rule has done to the bucket's access log, if it has one.
func (g *Gateway) logAction(b *bucket.Bucket, a *lifecycle.Action) {
	if !b.Has(bucket.FieldLogging) || a.Logged() == "" {
		return
	}
	l := accesslog.Line{Began: g.now(), RequestID: newID(), Requester: "AmazonS3", Operation: a.Logged(), Key: a.Key, Size: -1}
	if a.Kind != lifecycle.KindAbort {
		l.Version, l.Size = a.ID, a.Bytes
	}
	g.accessLog.Add(b, &l)
}

// Lifecycle returns the worker, for operators to ask and to command.
func (g *Gateway) Lifecycle() *lifecycle.Worker { return g.lifecycle }

func checkLifecycle(q *request, _ *bucket.Bucket, c *lifecycle.Config) error {
	if err := q.refuseInDirectory("A lifecycle configuration"); err != nil {
		return err
	}
	c.MinimumSize = cmp.Or(q.header(minimumSizeHeader), lifecycle.AllClasses128K)
	if c.MinimumSize != lifecycle.AllClasses128K && c.MinimumSize != lifecycle.VariesByClass {
		return invalidRequest("%s is %s or %s.", minimumSizeHeader, lifecycle.AllClasses128K, lifecycle.VariesByClass)
	}
	q.set(minimumSizeHeader, c.MinimumSize)
	return nil
}

// getLifecycle answers GetBucketLifecycleConfiguration.
func (q *request) getLifecycle() error {
	b, err := q.readBucket()
	if err != nil {
		return err
	}
	c, err := lifecycle.Setting.Of(b)
	if err != nil {
		return err
	}
	if c == nil {
		return s3err.New(s3err.NoSuchLifecycleConfiguration)
	}
	doc, err := s3xml.Marshal(lifecycle.Root, &lifecycle.Config{Rules: c.Rules})
	if err != nil {
		return err
	}
	q.set(minimumSizeHeader, c.MinimumSize)
	return q.replyElement(doc)
}

// setExpiration says when the current version of the request's key expires, if it does. As at AWS,
// a request that names a version is not told.
//
// Here and in setAbortion days are those of the calendar even where they are made to last
// seconds, as the test suites for which that is done expect. Rules that cannot be read
// are for the worker to report: they do not act, and must not fail a write that is done.
func (q *request) setExpiration(rec *machine.Record) {
	if c, _ := lifecycle.Setting.Of(q.b); c != nil && !q.query.Has("versionId") {
		if d := c.Expiry(q.key, rec, calendar.Real); d.Rule != "" {
			q.set("x-amz-expiration", `expiry-date="`+httpTime(d.At)+`", rule-id="`+url.PathEscape(d.Rule)+`"`)
		}
	}
}

// setNewExpiration is setExpiration for the version that the request has made, if any.
func (q *request) setNewExpiration() {
	if info := q.created; info != nil && q.b.Has(bucket.FieldLifecycle) {
		q.setExpiration(&machine.Record{Meta: machine.Meta{Tags: q.createdTags}, Size: info.Size, Modified: info.Modified})
	}
}

// setAbortion says when an upload of the request's key is aborted, if it is.
func (q *request) setAbortion(initiated time.Time) {
	if c, _ := lifecycle.Setting.Of(q.b); c != nil {
		if d := c.Abortion(q.key, initiated, calendar.Real); d.Rule != "" {
			q.set("x-amz-abort-date", httpTime(d.At))
			q.set("x-amz-abort-rule-id", url.PathEscape(d.Rule))
		}
	}
}
