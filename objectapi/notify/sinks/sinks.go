// Package sinks speaks the protocols of the targets that events go to. Each sink keeps
// the contract of [notify.Sink]: it reports success only for what the other side has
// acknowledged.
//
// Every connection is made through the target's guard, with TLS if its URL says so. A sink
// neither reconnects nor retries: who uses it closes it after an error and opens another.
//
// The brokers' libraries are large, so only the program imports this package.
package sinks

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/objectapi/notify"
	"github.com/cairn-storage/cairn/objectapi/targets"
)

const (
	// clientName is how brokers list the connection.
	clientName = "cairn"
	// inFlight is how many requests or messages wait for their answers at once, where a
	// protocol has no batch for them all.
	inFlight = 8
	// goodbyeTime bounds taking leave of a broker.
	goodbyeTime = time.Second
)

// Open is the [notify.Connector] of all kinds of targets that take events.
func Open(ctx context.Context, t *targets.Target) (notify.Sink, error) {
	switch t.Kind {
	case targets.Webhook:
		return &webhook{t, t.Client()}, nil
	case targets.SQS:
		return newAWS(t, "sqs", sendToSQS), nil
	case targets.SNS:
		return newAWS(t, "sns", sendToSNS), nil
	case targets.EventBridge:
		return newAWS(t, "events", sendToEventBridge), nil
	case targets.Kafka:
		return openKafka(ctx, t)
	case targets.NATS:
		return openNATS(ctx, t)
	case targets.AMQP:
		return openAMQP(ctx, t)
	case targets.Redis:
		return openRedis(ctx, t)
	case targets.MQTT:
		return openMQTT(ctx, t)
	}
	return nil, fmt.Errorf("a target of kind %s does not accept events", t.Kind)
}

// dial connects, with TLS from the first byte if the target wants it.
func dial(ctx context.Context, t *targets.Target, address string) (net.Conn, error) {
	conn, err := t.Dial(ctx, "tcp", address)
	config := t.TLS()
	if err != nil || config == nil {
		return conn, err
	}
	config.ServerName, _, _ = net.SplitHostPort(address) // it was dialled
	secure := tls.Client(conn, config)
	if err := secure.HandshakeContext(ctx); err != nil {
		conn.Close()
		return nil, err
	}
	return secure, nil
}

// during runs f, and closes the connection if ctx ends first: no library stops writing
// to a peer that does not read because of a context.
func during(ctx context.Context, conn net.Conn, f func() error) error {
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	err := f()
	if !stop() {
		return fmt.Errorf("wait for %s: %w", conn.RemoteAddr(), ctx.Err())
	}
	return err
}

// goodbye gives a client a moment to close its connection in good form.
func goodbye(conn net.Conn, leave func() error) {
	cut := time.AfterFunc(goodbyeTime, func() { conn.Close() })
	defer cut.Stop()
	_ = leave() // nothing is owed any more
	conn.Close()
}

// each calls f for all items, some at a time, until one fails.
func each[T any](ctx context.Context, items []T, f func(context.Context, T) error) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(inFlight)
	for _, item := range items {
		g.Go(func() error {
			if err := ctx.Err(); err != nil {
				return err
			}
			return f(ctx, item)
		})
	}
	return g.Wait()
}

// path returns that of the target's URL without its first slash.
func path(t *targets.Target) string { return strings.TrimPrefix(t.URL().Path, "/") }
