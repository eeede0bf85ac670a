package sinks

import (
	"context"
	"net"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/cairn-storage/cairn/objectapi/notify"
	"github.com/cairn-storage/cairn/objectapi/targets"
)

// maxKafkaAnswer bounds what a broker can make the client allocate, in bytes.
const maxKafkaAnswer = 8 << 20

// kafkaSink produces records whose key is the message's, so that one partition has all events
// of an object. All replicas in sync acknowledge them.
type kafkaSink struct{ *kgo.Client }

func openKafka(ctx context.Context, t *targets.Target) (notify.Sink, error) {
	seeds := append(strings.FieldsFunc(t.Option("brokers"), func(r rune) bool { return r == ',' }), t.HostPort())
	c, err := kgo.NewClient(
		kgo.SeedBrokers(seeds...), kgo.ClientID(clientName), kgo.SASL(mechanisms(t)...),
		kgo.Dialer(func(ctx context.Context, _, address string) (net.Conn, error) { return dial(ctx, t, address) }),
		kgo.DefaultProduceTopic(path(t)), kgo.AllowAutoTopicCreation(), kgo.RequiredAcks(kgo.AllISRAcks()), kgo.ProducerLinger(0),
		// An idempotent producer never gives up on a record that it has sent.
		kgo.DisableIdempotentWrite(), kgo.RecordRetries(2),
		kgo.BrokerMaxReadBytes(maxKafkaAnswer), kgo.FetchMaxBytes(maxKafkaAnswer), kgo.DisableClientMetrics(),
	)
	if err != nil {
		return nil, err
	}
	if err := c.Ping(ctx); err != nil {
		c.Close()
		return nil, err
	}
	return kafkaSink{c}, nil
}

func mechanisms(t *targets.Target) []sasl.Mechanism {
	user, password := t.Secret(targets.User), t.Secret(targets.Password)
	switch name := t.Option("sasl"); {
	case user == "":
		return nil
	case name == "scram-sha-256":
		return []sasl.Mechanism{scram.Auth{User: user, Pass: password}.AsSha256Mechanism()}
	case name == "scram-sha-512":
		return []sasl.Mechanism{scram.Auth{User: user, Pass: password}.AsSha512Mechanism()}
	}
	return []sasl.Mechanism{plain.Auth{User: user, Pass: password}.AsMechanism()}
}

func (k kafkaSink) Send(ctx context.Context, batch []notify.Message) error {
	done := make(chan error, len(batch))
	for _, m := range batch {
		r := &kgo.Record{Key: []byte(m.Key), Value: m.Body, Headers: []kgo.RecordHeader{{Key: "id", Value: []byte(m.ID)}}}
		k.Produce(ctx, r, func(_ *kgo.Record, err error) { done <- err })
	}
	for range batch {
		select {
		case err := <-done:
			if err != nil {
				return err
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}
