package host

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/store"
)

func TestHeadsComeBack(t *testing.T) {
	a := address{catalog.VolumeID{Family: 7, Branch: 8}, 9, 10, wireV3}
	q := request{
		host: 15, attachment: 16,
		op: opZero, off: 11, n: 12, fua: true, how: nbd.ZeroMode{MayTrim: true, Fast: true, FUA: true},
		since: machine.Target{Branch: 13, Snapshot: 14},
	}
	b, got, err := parseHead(q.head(&a))
	require.NoError(t, err)
	require.Equal(t, a, b)
	require.Equal(t, q, got)

	for q.attachment = 0; a.format > wireV1; {
		if a.format--; a.format == wireV1 {
			q.host = 0
		}
		b, got, err = parseHead(q.head(&a))
		require.NoError(t, err)
		require.Equal(t, a, b)
		require.Equal(t, q, got)
	}
}

// FuzzWire has requests and answers of a process that sends anything. What is taken from
// an answer stays within the buffer.
func FuzzWire(f *testing.F) {
	read := request{op: opRead, n: 100, p: make([]byte, 100), holes: new(nbd.Holes)}
	read.holes.Add(10, 20)
	reply := read.reply(nil)
	f.Add(read.head(&address{}), []byte{})
	f.Add(reply.Head, read.p[:80])
	f.Fuzz(func(t *testing.T, head, body []byte) {
		if _, q, err := parseHead(head); err == nil {
			require.GreaterOrEqual(t, q.off, int64(0))
			require.GreaterOrEqual(t, q.off+q.n, q.off)
		}
		m := &store.PeerMessage{Head: head, Body: store.NewBytes([][]byte{body}, nil)}
		for _, o := range []op{opRead, opExtents, opSnapshot} {
			q := request{op: o, p: make([]byte, 100), holes: new(nbd.Holes)}
			if q.take(m) == nil && o == opRead {
				require.NoError(t, q.holes.Fill(q.p))
			}
		}
	})
}
