package s3api

import (
	"context"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/notify"
	"github.com/cairn-storage/cairn/objectapi/targets"
)

// RP-8.
func TestReplicationRaisesEvents(t *testing.T) {
	events := &eventEnv{messages: make(eventSink, 100)}
	far, s := newPeer(t), newPeer(t, func(c *Config) {
		c.Connect = func(context.Context, *targets.Target) (notify.Sink, error) { return events.messages, nil }
	})
	events.env = s.env
	s.versioned("src")
	far.versioned("dst")
	var down atomic.Bool
	down.Store(true)
	s.connect("far", far, func(w http.ResponseWriter, r *http.Request, g http.Handler) {
		if down.Load() {
			panic(http.ErrAbortHandler)
		}
		g.ServeHTTP(w, r)
	})
	_, err := s.cfg.Targets.Add(t.Context(), s.aliceID(), targets.Spec{Name: "hook", Kind: targets.Webhook, URL: "https://example.com"}, false)
	require.NoError(t, err)
	require.NoError(t, events.notifyOf("src", toQueue("arn:aws:sqs:::hook", "s3:Replication:*"), true))
	s.replicate("src", strings.Replace(toBucket(toFar, "<ID>timed</ID>"), "</Bucket>", "</Bucket><Metrics><Status>Enabled</Status></Metrics>"+
		"<ReplicationTime><Status>Enabled</Status><Time><Minutes>15</Minutes></Time></ReplicationTime>", 1))

	gone := s.write("/src/k", "deleted before it is sent")
	s.write("/src/k", "late")
	s.until("the shipments", func() bool { _, n := s.queues("src"); return n == 2 })
	s.ahead.Add(int64(16 * time.Minute))
	events.nextEvent("Replication:OperationMissedThreshold", "k")
	events.nextEvent("Replication:OperationMissedThreshold", "k")
	s.must(remove, gone, "")
	down.Store(false)
	far.ahead.Add(int64(10 * time.Minute)) // it still takes signatures of the real time
	s.ahead.Add(int64(2 * time.Minute))
	events.nextEvent("Replication:OperationNotTracked", "k")
	events.nextEvent("Replication:OperationReplicatedAfterThreshold", "k")

	far.must(put, "/dst?policy", strings.Replace(allowing("dst", far.account(far.key), "s3:ReplicateObject"), "Allow", "Deny", 1))
	s.write("/src/refused", "x")
	m := string(events.nextMessage())
	for _, part := range []string{"Replication:OperationFailedReplication", `"replicationRuleId":"timed"`, `"failureReason":"DstPutObjectNotPermitted"`} {
		require.Contains(t, m, part)
	}
}
