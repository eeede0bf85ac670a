package host

import (
	"bytes"
	"io"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/blockapi/nbd/nbdtest"
)

// relay connects a client to a server and returns its address, and its connection to the
// server once there is a client.
func relay(t *testing.T, server string) (address string, conn chan net.Conn) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { l.Close() })
	conn = make(chan net.Conn, 1)
	go func() {
		near, err := l.Accept()
		if err != nil {
			return
		}
		defer near.Close()
		far, err := net.Dial("tcp", server)
		if err != nil {
			return
		}
		defer far.Close()
		conn <- far
		go func() { _, _ = io.Copy(far, near) }()
		_, _ = io.Copy(near, far)
	}()
	return l.Addr().String(), conn
}

// TestWhoWentElsewhere cuts a client off while the process that it uses looks for the
// volume's owner. It may have its writes done by way of another process, and then write
// something else: what it had sent here is not carried out any more.
func TestWhoWentElsewhere(t *testing.T) {
	w := newWorld(t, 1)
	p := w.start("a")
	defer func() { require.NoError(t, p.Close()) }()
	id := w.create(gp3)
	s, err := nbd.NewServer(nbd.Config{Exports: p.Exports(), Logger: p.log})
	require.NoError(t, err)
	defer s.Close()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	accepted, left := make(chan net.Conn, 1), make(chan struct{})
	go func() {
		defer close(left)
		if c, err := l.Accept(); err == nil {
			accepted <- c
			s.ServeConn(c)
		}
	}()
	address, conn := relay(t, l.Addr().String())
	client, err := nbd.Connect(t.Context(), "tcp", address, id.String())
	require.NoError(t, err)
	defer client.Close()

	at := p.known(id)
	require.NoError(t, at.giveUp(t.Context(), at.site.Load(), false))
	p.rowless.Store(true)
	answer := make(chan error, 1)
	go func() { answer <- client.Write(bytes.Repeat([]byte{7}, block), 0, false) }()
	require.Eventually(t, func() bool {
		at.mu.Lock()
		defer at.mu.Unlock()
		return at.mu.task != nil
	}, patienceOfTests, tick)
	healFar, healNear := nbdtest.CutOff(t, <-conn), nbdtest.CutOff(t, <-accepted)
	select { // the server hangs up, though the network never ends the connection
	case <-left:
	case <-time.After(patienceOfTests):
		require.Fail(t, "the client is waited for")
	}
	p.rowless.Store(false)
	healFar()
	_ = healNear
	require.Error(t, <-answer)
	d := open(t, p, id)
	requireNumber(t, d, 0, 0)
	d.Close()
}
