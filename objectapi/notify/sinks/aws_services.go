package sinks

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"encoding/xml"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/objectapi/notify"
)

// outcome is what SQS and SNS say of a batch.
type outcome struct {
	Successful []struct{}              `xml:"PublishBatchResult>Successful>member"`
	Failed     []struct{ Code string } `xml:"PublishBatchResult>Failed>member"`
}

func (s *awsSink) check(o *outcome, sent int) error {
	if len(o.Failed) > 0 {
		return s.unacknowledged(o.Failed[0].Code)
	}
	if len(o.Successful) != sent {
		return s.unacknowledged("")
	}
	return nil
}

// group is the message group of a FIFO queue or topic, which a key is too long to be.
func group(m notify.Message) string {
	sum := sha256.Sum256([]byte(m.Key))
	return hex.EncodeToString(sum[:16])
}

// sendToSQS calls SendMessageBatch.
func sendToSQS(ctx context.Context, s *awsSink, batch []notify.Message) error {
	queue := s.target.URL()
	queue.RawQuery = ""
	var entries []map[string]string
	for i, m := range batch {
		e := map[string]string{"Id": strconv.Itoa(i), "MessageBody": string(m.Body)}
		if strings.HasSuffix(queue.Path, ".fifo") {
			e["MessageGroupId"], e["MessageDeduplicationId"] = group(m), m.ID
		}
		entries = append(entries, e)
	}
	var o outcome
	in := map[string]any{"QueueUrl": queue.String(), "Entries": entries}
	if err := s.callJSON(ctx, "/", "1.0", "AmazonSQS.SendMessageBatch", in, &o); err != nil {
		return err
	}
	return s.check(&o, len(batch))
}

// sendToSNS calls PublishBatch.
func sendToSNS(ctx context.Context, s *awsSink, batch []notify.Message) error {
	topic := s.target.Option("topic")
	form := url.Values{"Action": {"PublishBatch"}, "Version": {"2010-03-31"}, "TopicArn": {topic}}
	for i, m := range batch {
		entry := "PublishBatchRequestEntries.member." + strconv.Itoa(i+1) + "."
		form.Set(entry+"Id", strconv.Itoa(i))
		form.Set(entry+"Subject", cmp.Or(m.Subject, "Amazon S3 Notification"))
		form.Set(entry+"Message", string(m.Body))
		if strings.HasSuffix(topic, ".fifo") {
			form.Set(entry+"MessageGroupId", group(m))
			form.Set(entry+"MessageDeduplicationId", m.ID)
		}
	}
	header := http.Header{"Content-Type": {"application/x-www-form-urlencoded; charset=utf-8"}}
	answer, err := s.call(ctx, s.target.URL().Path, header, []byte(form.Encode()))
	if err != nil {
		return err
	}
	var o outcome
	if xml.Unmarshal(answer, &o) != nil {
		return s.unacknowledged("")
	}
	return s.check(&o, len(batch))
}

// sendToEventBridge calls PutEvents, which puts the envelope around each detail itself. AWS
// lets nobody else use the source aws.s3.
func sendToEventBridge(ctx context.Context, s *awsSink, batch []notify.Message) error {
	var entries []map[string]any
	for _, m := range batch {
		event := struct {
			Type      string `json:"detail-type"`
			Time      time.Time
			Resources []string
			Detail    *json.RawMessage
		}{Type: "Amazon S3 Notification", Time: time.Now(), Resources: []string{}}
		if err := json.Unmarshal(m.Body, &event); err != nil {
			return err
		}
		detail := m.Body // what has no envelope goes whole
		if event.Detail != nil {
			detail = *event.Detail
		}
		entries = append(entries, map[string]any{
			"EventBusName": cmp.Or(s.target.Option("bus"), "default"), "Source": cmp.Or(s.target.Option("source"), "cairn.s3"),
			"DetailType": event.Type, "Time": event.Time.Unix(), "Resources": event.Resources, "Detail": string(detail),
		})
	}
	var o struct {
		Entries []struct{ EventID, ErrorCode string }
	}
	if err := s.callJSON(ctx, s.target.URL().Path, "1.1", "AWSEvents.PutEvents", map[string]any{"Entries": entries}, &o); err != nil {
		return err
	}
	for _, e := range o.Entries {
		if e.EventID == "" {
			return s.unacknowledged(e.ErrorCode)
		}
	}
	if len(o.Entries) != len(batch) {
		return s.unacknowledged("")
	}
	return nil
}
