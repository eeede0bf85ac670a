package sinks

import (
	"context"
	"crypto/rand"
	"net"
	"time"

	"github.com/eclipse/paho.golang/packets"
	"github.com/eclipse/paho.golang/paho"

	"github.com/cairn-storage/cairn/objectapi/notify"
	"github.com/cairn-storage/cairn/objectapi/targets"
)

const (
	mqttKeepAlive = 30 // seconds
	// mqttTime only keeps the library's own limit out of the way of the caller's.
	mqttTime = time.Minute
)

// mqttSink publishes in MQTT 5 with QoS 1.
type mqttSink struct {
	conn   net.Conn
	client *paho.Client
	topic  string
}

func openMQTT(ctx context.Context, t *targets.Target) (notify.Sink, error) {
	conn, err := dial(ctx, t, t.HostPort())
	if err != nil {
		return nil, err
	}
	s := &mqttSink{conn, paho.NewClient(paho.ClientConfig{Conn: packets.NewThreadSafeConn(conn), PacketTimeout: mqttTime}), path(t)}
	user, password := t.Secret(targets.User), t.Secret(targets.Password)
	err = during(ctx, conn, func() error {
		_, err := s.client.Connect(ctx, &paho.Connect{
			// Brokers need take no id above 23 letters, and drop a client whose id another has.
			ClientID: (clientName + rand.Text())[:23], CleanStart: true, KeepAlive: mqttKeepAlive,
			Username: user, UsernameFlag: user != "", Password: []byte(password), PasswordFlag: password != "",
		})
		return err
	})
	if err != nil {
		conn.Close()
		return nil, err
	}
	return s, nil
}

func (s *mqttSink) Send(ctx context.Context, batch []notify.Message) error {
	return during(ctx, s.conn, func() error { return each(ctx, batch, s.publish) })
}

func (s *mqttSink) publish(ctx context.Context, m notify.Message) error {
	_, err := s.client.Publish(ctx, &paho.Publish{
		Topic: s.topic, QoS: 1, Payload: m.Body,
		Properties: &paho.PublishProperties{ContentType: "application/json", User: paho.UserProperties{{Key: "id", Value: m.ID}}},
	})
	return err
}

func (s *mqttSink) Close() {
	goodbye(s.conn, func() error { return s.client.Disconnect(&paho.Disconnect{}) })
}
