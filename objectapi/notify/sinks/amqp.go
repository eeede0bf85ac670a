package sinks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/cairn-storage/cairn/objectapi/notify"
	"github.com/cairn-storage/cairn/objectapi/targets"
)

// amqpSink publishes persistent messages in AMQP 0-9-1 and waits for the broker's confirms.
// A message that reaches no queue is confirmed too, so they are mandatory: it comes back first.
type amqpSink struct {
	conn          net.Conn
	client        *amqp.Connection
	channel       *amqp.Channel
	returned      chan amqp.Return
	closed        chan *amqp.Error
	exchange, key string
}

func openAMQP(ctx context.Context, t *targets.Target) (notify.Sink, error) {
	conn, err := dial(ctx, t, t.HostPort())
	if err != nil {
		return nil, err
	}
	s := &amqpSink{conn: conn, exchange: t.Option("exchange"), key: t.Option("routing_key")}
	if err := during(ctx, conn, func() error { return s.open(t) }); err != nil {
		conn.Close()
		return nil, err
	}
	return s, nil
}

func (s *amqpSink) open(t *targets.Target) (err error) {
	login := &amqp.PlainAuth{Username: cmp.Or(t.Secret(targets.User), "guest"), Password: cmp.Or(t.Secret(targets.Password), "guest")}
	s.client, err = amqp.Open(s.conn, amqp.Config{
		SASL: []amqp.Authentication{login}, Vhost: cmp.Or(path(t), "/"), Locale: "en_US",
		Properties: amqp.Table{"connection_name": clientName},
	})
	if err != nil {
		return err
	}
	if s.channel, err = s.client.Channel(); err != nil {
		return err
	}
	s.returned = s.channel.NotifyReturn(make(chan amqp.Return, notify.MaxBatch))
	s.closed = s.channel.NotifyClose(make(chan *amqp.Error, 1))
	return s.channel.Confirm(false)
}

func (s *amqpSink) Send(ctx context.Context, batch []notify.Message) error {
	err := during(ctx, s.conn, func() error { return s.publish(ctx, batch) })
	select {
	case why := <-s.closed:
		if why != nil && ctx.Err() == nil {
			return why
		}
	default:
	}
	return err
}

func (s *amqpSink) publish(ctx context.Context, batch []notify.Message) (err error) {
	confirms := make([]*amqp.DeferredConfirmation, len(batch))
	for i, m := range batch {
		confirms[i], err = s.channel.PublishWithDeferredConfirm(s.exchange, s.key, true, false, amqp.Publishing{
			ContentType: "application/json", DeliveryMode: amqp.Persistent, MessageId: m.ID, Body: m.Body,
		})
		if err != nil {
			return err
		}
	}
	for _, c := range confirms {
		if ok, err := c.WaitContext(ctx); !ok {
			return cmp.Or(err, errors.New("the broker did not confirm a message"))
		}
	}
	if len(s.returned) > 0 {
		return fmt.Errorf("no queue is bound to the exchange %q for the routing key %q", s.exchange, s.key)
	}
	return nil
}

func (s *amqpSink) Close() { goodbye(s.conn, s.client.Close) }
