package sinks

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/cairn-storage/cairn/objectapi/notify"
	"github.com/cairn-storage/cairn/objectapi/targets"
)

// natsTime only keeps the library's own limits out of the way of the caller's.
const natsTime = time.Minute

// natsSink publishes to a subject. With JetStream a stream acknowledges each message, and
// drops one whose id it has seen. Without, the server only confirms that it has read them,
// and gives them to who subscribes at that moment.
type natsSink struct {
	conn      net.Conn
	client    *nats.Conn
	subject   string
	jetStream bool
}

// dialled gives the library the connection that has been made.
type dialled struct{ conn net.Conn }

func (d dialled) Dial(_, _ string) (net.Conn, error) { return d.conn, nil }

func openNATS(ctx context.Context, t *targets.Target) (notify.Sink, error) {
	conn, err := t.Dial(ctx, "tcp", t.HostPort()) // TLS begins after the server's greeting
	if err != nil {
		return nil, err
	}
	o := nats.GetDefaultOptions()
	o.Url, o.Name, o.CustomDialer, o.SkipHostLookup = "nats://"+t.HostPort(), clientName, dialled{conn}, true
	o.AllowReconnect, o.Timeout = false, natsTime
	o.User, o.Password, o.Token = t.Secret(targets.User), t.Secret(targets.Password), t.Secret(targets.Token)
	o.Secure, o.TLSConfig = t.TLS() != nil, t.TLS()
	o.AsyncErrorCB = func(*nats.Conn, *nats.Subscription, error) {} // or it prints them; Send asks
	s := &natsSink{conn: conn, subject: path(t), jetStream: t.Option("jetstream") == "true"}
	if err := during(ctx, conn, func() (err error) { s.client, err = o.Connect(); return err }); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

func (s *natsSink) Send(ctx context.Context, batch []notify.Message) error {
	return during(ctx, s.conn, func() error {
		if s.jetStream {
			return each(ctx, batch, s.store)
		}
		for _, m := range batch {
			if err := s.client.PublishMsg(s.message(m)); err != nil {
				return err
			}
		}
		// The server complains of a message before it answers the ping behind it.
		err := s.client.FlushTimeout(natsTime)
		return cmp.Or(s.client.LastError(), err)
	})
}

func (s *natsSink) message(m notify.Message) *nats.Msg {
	return &nats.Msg{Subject: s.subject, Data: m.Body, Header: nats.Header{nats.MsgIdHdr: {m.ID}}}
}

// store publishes to JetStream, which is a request that a stream answers.
func (s *natsSink) store(ctx context.Context, m notify.Message) error {
	reply, err := s.client.RequestMsgWithContext(ctx, s.message(m))
	if errors.Is(err, nats.ErrNoResponders) {
		return fmt.Errorf("no stream is bound to the subject %s", s.subject)
	}
	if err != nil {
		return err
	}
	var ack struct {
		Stream string
		Error  *struct{ Description string }
	}
	switch err := json.Unmarshal(reply.Data, &ack); {
	case err == nil && ack.Error != nil:
		return fmt.Errorf("the stream rejected a message: %.200q", ack.Error.Description)
	case err != nil || ack.Stream == "":
		return fmt.Errorf("the responder on the subject %s is not a stream", s.subject)
	}
	return nil
}

func (s *natsSink) Close() {
	s.conn.Close() // first, or the client would wait to flush
	if s.client != nil {
		s.client.Close()
	}
}
