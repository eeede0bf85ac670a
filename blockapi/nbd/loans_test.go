package nbd

import (
	"bytes"
	"context"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

// lender is an export whose blocks are lent (l), filled (f) or holes (-), as its layout says.
type lender struct {
	memExports
	Export
	layout   string
	released chan struct{}
}

func (l *lender) Attach(ctx context.Context, peer Peer, name string) (_ Export, err error) {
	l.Export, err = l.memExports.Attach(ctx, peer, name)
	return l, err
}

func (l *lender) block(i int) []byte {
	if l.layout[i] == '-' {
		return make([]byte, leastHole)
	}
	return bytes.Repeat([]byte{byte(i + 1)}, leastHole)
}

func (l *lender) Read(_ context.Context, p []byte, _ int64, holes *Holes) error {
	for i, kind := range l.layout {
		switch at := i * leastHole; kind {
		case 'l':
			parts := slices.Collect(slices.Chunk(l.block(i), 1000))
			holes.Lend(at, store.NewBytes(parts, func() { l.released <- struct{}{} }))
		case 'f':
			copy(p[at:], l.block(i))
		default:
			holes.Add(at, leastHole)
		}
	}
	return nil
}

func TestRepliesHaveLentBytesInPlace(t *testing.T) {
	forStyles(t, func(t *testing.T, s style) {
		for _, layout := range []string{"l", "lll", "llf-l-fl", "-flf", "f-"} {
			l := &lender{memExports: twoVolumes(), layout: layout, released: make(chan struct{}, len(layout))}
			c := dial(t, newTestServer(t, Config{Exports: l})).attach(s, "v")
			got := c.do(cmdRead, 0, 0, uint64(len(layout)*leastHole), nil).data
			for i, kind := range layout {
				require.Equal(t, l.block(i), got[i*leastHole:][:leastHole], "%s, block %d", layout, i)
				if kind == 'l' {
					<-l.released
				}
			}
		}
	})
}
