package fabric_test

import (
	"context"
	"io"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/pki"
)

// bulk is more than a connection's windows and the sockets' buffers hold.
const bulk = 24 << 20

// A peer that dies while a body is on its way must neither hold the call nor keep the
// reply's memory: gRPC says nothing of what it had still to send.
func TestCallEndsWithItsConnection(t *testing.T) {
	ca, err := pki.NewCA(time.Now())
	require.NoError(t, err)
	a, _ := serve(t, ca, 1)
	b, addr := serve(t, ca, 2)
	handleEcho(b)
	a.SetPeer(2, dyingPath(t, addr, 1<<20, bulk))
	done := make(chan error, 1)
	go func() {
		_, err := a.Call(context.Background(), 2, echo, &fabric.Message{Body: [][]byte{make([]byte, bulk)}})
		done <- err
	}()
	select {
	case err := <-done:
		require.Error(t, err)
	case <-time.After(time.Minute):
		require.Fail(t, "the call waits for ever")
	}
}

func TestReplyIsFreedWithItsConnection(t *testing.T) {
	ca, err := pki.NewCA(time.Now())
	require.NoError(t, err)
	a, _ := serve(t, ca, 1)
	b, addr := serve(t, ca, 2)
	freed := make(chan struct{})
	b.Handle(echo, func(context.Context, fabric.Peer, *fabric.Message) (*fabric.Message, error) {
		return &fabric.Message{Body: [][]byte{make([]byte, bulk)}, OnFree: func() { close(freed) }}, nil
	})
	a.SetPeer(2, dyingPath(t, addr, bulk, 1<<20))
	_, err = a.Call(context.Background(), 2, echo, &fabric.Message{})
	require.Error(t, err)
	select {
	case <-freed:
	case <-time.After(time.Minute):
		require.Fail(t, "nobody frees the reply")
	}
}

// dyingPath leads to a node and breaks both ends off when so many bytes went one way.
func dyingPath(t *testing.T, to string, up, down int64) (addr string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			s, err := net.Dial("tcp", to)
			if err != nil {
				c.Close()
				continue
			}
			relay := func(to, from net.Conn, n int64) {
				io.CopyN(to, from, n)
				c.Close()
				s.Close()
			}
			go relay(s, c, up)
			go relay(c, s, down)
		}
	}()
	return l.Addr().String()
}
