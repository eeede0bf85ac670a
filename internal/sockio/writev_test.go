package sockio

import (
	"bytes"
	"crypto/rand"
	"io"
	"net"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWriteBuffersSendsAllInOrder(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	reader, err := net.Dial("tcp", l.Addr().String())
	require.NoError(t, err)
	defer reader.Close()
	writer, err := Listener{Listener: l, Unsent: 4096}.Accept()
	require.NoError(t, err)

	bufs := make(net.Buffers, maxParts+1) // empty ones
	for i := range 3 * maxParts {
		bufs = append(bufs, make([]byte, i%5))
	}
	bufs = append(bufs, make([]byte, 30*maxVector+1), nil)
	for _, b := range bufs {
		rand.Read(b)
	}
	want := bytes.Join(bufs, nil)
	written := make(chan error, 1)
	go func() {
		defer writer.Close()
		written <- writer.(*Conn).WriteBuffers(&bufs)
	}()
	got, err := io.ReadAll(reader)
	require.NoError(t, err)
	require.NoError(t, <-written)
	require.True(t, bytes.Equal(want, got))
}
