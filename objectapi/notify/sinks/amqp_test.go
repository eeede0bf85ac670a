package sinks_test

import (
	"bytes"
	"encoding/binary"
	"flag"
	"io"
	"net"
	"testing"

	amqp "github.com/rabbitmq/amqp091-go"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/targets"
)

var rabbit = flag.String("rabbitmq", "", "HOST:PORT of a RabbitMQ on 127.0.0.1 with the user guest")

func TestRabbitMQ(t *testing.T) {
	if *rabbit == "" {
		t.Skip("needs -rabbitmq")
	}
	c, err := amqp.Dial("amqp://" + *rabbit)
	require.NoError(t, err)
	defer c.Close()
	ch, err := c.Channel()
	require.NoError(t, err)
	q, err := ch.QueueDeclare("", false, false, true, false, nil)
	require.NoError(t, err)
	full, err := ch.QueueDeclare("", false, false, true, false, amqp.Table{"x-max-length": 0, "x-overflow": "reject-publish"})
	require.NoError(t, err)
	spec := func(query string) targets.Spec {
		return targets.Spec{
			Kind: targets.AMQP, URL: "amqp://" + *rabbit + "?" + query,
			Secrets: map[string]string{targets.User: "guest", targets.Password: "guest"},
		}
	}
	conforms(t, spec("routing_key="+q.Name), func(n int) (bodies []string) {
		for range n {
			m, _, err := ch.Get(q.Name, true)
			require.NoError(t, err)
			bodies = append(bodies, string(m.Body))
		}
		return bodies
	})
	require.ErrorContains(t, sendOne(t, spec("routing_key=unbound")), "no queue is bound")
	require.ErrorContains(t, sendOne(t, spec("routing_key="+full.Name)), "did not confirm")
	require.ErrorContains(t, sendOne(t, spec("routing_key=k&exchange=absent")), "no exchange")
}

func TestAMQP(t *testing.T) {
	t.Parallel()
	config, ca := serverTLS()
	var got inbox
	address := serve(t, config, func(conn net.Conn) { (&amqpBroker{conn: conn, queue: &got}).serve() })
	spec := func(key string) targets.Spec {
		return targets.Spec{Kind: targets.AMQP, URL: "amqps://" + address + "?routing_key=" + key, Secrets: login, CA: ca}
	}
	conforms(t, spec("events"), got.all)
	require.ErrorContains(t, sendOne(t, spec("unbound")), "no queue is bound")
	require.ErrorContains(t, sendOne(t, spec("full")), "did not confirm")
}

// amqpBroker is as much of AMQP 0-9-1 as a publisher meets. It has the queues "events" and
// "full", and answers as RabbitMQ does in [TestRabbitMQ].
type amqpBroker struct {
	conn      net.Conn
	queue     *inbox
	key       string // of the message that is coming
	mandatory bool
	header    []byte
	tag       uint64
}

// The types of frames.
const (
	methodFrame = 1
	headerFrame = 2
	bodyFrame   = 3
)

func (b *amqpBroker) serve() {
	if _, err := io.ReadFull(b.conn, make([]byte, len("AMQP0091"))); err != nil {
		return
	}
	b.method(0, 10, 10, "\x00\x09\x00\x00\x00\x00\x00\x00\x00\x05PLAIN\x00\x00\x00\x05en_US") // start
	for head := make([]byte, 7); ; {
		if _, err := io.ReadFull(b.conn, head); err != nil {
			return
		}
		payload := make([]byte, binary.BigEndian.Uint32(head[3:])+1)
		if _, err := io.ReadFull(b.conn, payload); err != nil {
			return
		}
		switch payload = payload[:len(payload)-1]; head[0] {
		case methodFrame:
			b.answer([2]byte{payload[1], payload[3]}, payload[4:])
		case headerFrame:
			b.header = payload
		case bodyFrame:
			b.route(payload)
		}
	}
}

func (b *amqpBroker) answer(method [2]byte, args []byte) {
	switch method {
	case [2]byte{10, 11}: // start-ok
		if !bytes.Contains(args, []byte("\x00alice\x00planted-password")) {
			b.conn.Close()
		}
		b.method(0, 10, 30, "\x00\x00\x00\x02\x00\x00\x00\x00") // tune
	case [2]byte{10, 40}: // open
		b.method(0, 10, 41, "\x00")
	case [2]byte{10, 50}: // close
		b.method(0, 10, 51, "")
	case [2]byte{20, 10}: // channel.open
		b.method(1, 20, 11, "\x00\x00\x00\x00")
	case [2]byte{85, 10}: // confirm.select
		b.method(1, 85, 11, "")
	case [2]byte{60, 40}: // publish, to the exchange without a name
		b.key, b.mandatory = string(args[4:len(args)-1]), args[len(args)-1]&1 != 0
	}
}

func (b *amqpBroker) route(body []byte) {
	b.tag++
	confirm := byte(80) // ack
	switch {
	case b.key == "events":
		b.queue.add(string(body))
	case b.key == "full":
		confirm = 120 // nack
	case b.mandatory:
		b.method(1, 60, 50, "\x01\x38\x08NO_ROUTE\x00\x00") // return
		b.frame(headerFrame, 1, b.header)
		b.frame(bodyFrame, 1, body)
	}
	b.method(1, 60, confirm, string(binary.BigEndian.AppendUint64(nil, b.tag))+"\x00")
}

func (b *amqpBroker) method(channel, class, method byte, args string) {
	b.frame(methodFrame, channel, append([]byte{0, class, 0, method}, args...))
}

func (b *amqpBroker) frame(kind, channel byte, payload []byte) {
	head := binary.BigEndian.AppendUint32([]byte{kind, 0, channel}, uint32(len(payload)))
	_, _ = b.conn.Write(append(append(head, payload...), 0xCE)) // the next read fails too
}
