package notify

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"time"

	"github.com/cairn-storage/cairn/objectapi/targets"
)

// MaxBatch is the most messages that a [Sink] is given at a time.
const MaxBatch = 100

// Message is one event on its way.
type Message struct {
	ID   string // a UUID; the same whenever the event is sent again
	Key  string // BUCKET/KEY: messages of one key belong in order
	Body []byte // JSON
	// Subject is for targets that have one, as SNS does; empty: that of S3's events.
	Subject string
}

// A Sink is a connection to a target. One goroutine uses it at a time.
type Sink interface {
	// Send returns nil only when the receiver has acknowledged every message. No two have
	// the same key, so they may go in any order. It returns soon after ctx ends. After an
	// error any of them may have arrived, and the sink is only good to be closed.
	Send(ctx context.Context, batch []Message) error
	Close()
}

// A Connector opens a sink, which outlives ctx. Its errors and the sink's may repeat the
// target's secrets.
type Connector func(context.Context, *targets.Target) (Sink, error)

// open is for a Connector that may be nil, and scrubs its error.
func (connect Connector) open(ctx context.Context, t *targets.Target) (Sink, error) {
	if connect == nil {
		return nil, errors.New("this gateway is not configured to connect to targets")
	}
	s, err := connect(ctx, t)
	return s, t.Scrub(err)
}

// Test sends a target an s3:TestEvent about a bucket, which may be "".
func (connect Connector) Test(ctx context.Context, t *targets.Target, bucket, requestID string) error {
	s, err := connect.open(ctx, t)
	if err != nil {
		return err
	}
	defer s.Close()
	body, _ := json.Marshal(struct { // strings
		Service, Event, Time, Bucket string
		RequestID                    string `json:"RequestId"`
		HostID                       string `json:"HostId"`
	}{"Amazon S3", "s3:TestEvent", time.Now().UTC().Format(timeFormat), bucket, requestID, requestID})
	return t.Scrub(s.Send(ctx, []Message{{ID: uuid(rand.Text()), Key: bucket + "/", Body: body}}))
}
