package fabric

import (
	"io"
	"net"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/internal/sockio"
)

// TestInboundStopsAtRecords reads records, cut anywhere on their way, in pieces of
// any size: the bytes are the same, no read crosses the end of a record, and a
// record is announced only when it is here.
func TestInboundStopsAtRecords(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		defer l.Close()
		out, err := net.Dial("tcp", l.Addr().String())
		require.NoError(t, err)
		defer out.Close()
		raw, err := l.Accept()
		require.NoError(t, err)
		defer raw.Close()

		var sent []byte
		ends := map[int]bool{}
		for range rapid.IntRange(1, 5).Draw(t, "records") {
			n := rapid.SampledFrom([]int{0, 1, 300, maxRecord}).Draw(t, "size")
			sent = append(sent, 23, 3, 3, byte(n>>8), byte(n))
			for i := range n {
				sent = append(sent, byte(i*7))
			}
			ends[len(sent)] = true
		}
		cut := rapid.IntRange(0, len(sent)).Draw(t, "cut")
		_, err = out.Write(sent[:cut])
		require.NoError(t, err)
		go func() { out.Write(sent[cut:]); out.Close() }()

		in := inbound{conn: sockio.Wrap(raw).(*sockio.Conn)}
		var got []byte
		for b := make([]byte, 2*maxRecord); ; {
			whole, before := in.whole(), len(got)
			n, err := in.Read(b[:rapid.IntRange(1, len(b)).Draw(t, "read")])
			if err == io.EOF {
				break
			}
			require.NoError(t, err)
			got = append(got, b[:n]...)
			for at := before + 1; at < len(got); at++ {
				require.False(t, ends[at], "a read crosses the end of a record")
			}
			if whole {
				require.True(t, before == 0 || ends[before], "announced in the middle of a record")
			}
		}
		require.Equal(t, sent, got)
		require.Nil(t, in.buf, "an empty connection holds no buffer")
	})
}
