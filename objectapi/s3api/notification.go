package s3api

import (
	"net/http"
	"strings"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/notify"
)

var notificationSetting = setting[notify.Config]{Setting: notify.Setting, root: notify.Root}

// putNotification answers PutBucketNotificationConfiguration.
func (q *request) putNotification() error {
	c, err := readSetting(q, notify.Parse)
	if err != nil {
		return err
	}
	if !c.Empty() {
		if err := q.checkNotification(c); err != nil {
			return err
		}
	}
	q.g.notifier.Settle(q.ctx(), q.b)
	return q.changeBucket(http.StatusOK, func(_ *bucket.Bucket, docs *bucket.Docs) error { return notify.Set(docs, c) })
}

func (q *request) checkNotification(c *notify.Config) error {
	if err := q.refuseInDirectory("Event notification"); err != nil {
		return err
	}
	if err := q.g.notifier.Check(q.b, c); err != nil || strings.EqualFold(q.header("X-Amz-Skip-Destination-Validation"), "true") {
		return err
	}
	return q.g.notifier.Validate(q.ctx(), q.b, c, q.id)
}

func (g *Gateway) startEvents(cfg *Config) {
	g.notifier = &notify.Notifier{
		Buckets: g.buckets, Rows: g.objects, Targets: cfg.Targets, Connect: cfg.Connect, Region: cfg.Region,
		MaxOwed: notify.MaxOwed, Metrics: g.observer.events, Logger: cfg.Logger,
	}
	g.jobs.Add(g.notifier.Job())
}
