package remote

import (
	"context"
	"io"
	"time"

	"github.com/cairn-storage/cairn/internal/intake"
	"github.com/cairn-storage/cairn/remote/protocol"
	"github.com/cairn-storage/cairn/store"
)

// receive returns the next n bytes of the call, within the memory of a claim. See [intake.Body] for buffer.
func (c *call) receive(ctx context.Context, claim *intake.Claim, n int64, buffer func() []byte) ([]byte, error) {
	if n > c.left {
		return nil, store.Errorf(store.KindInvalid, "read call", "%d bytes are left, not %d", c.left, n)
	}
	timed := &timedReader{call: c, timeout: protocol.TransferTime(int(n))}
	b, err := claim.Read(ctx, intake.Body{Reader: io.LimitReader(timed, n), Size: n, Limit: n, Buffer: buffer})
	if err == nil {
		err = c.conn.SetReadDeadline(time.Time{}) // net/http reads on, to learn when the client goes away
	}
	if err != nil && !store.Is(err, store.KindUnavailable) {
		return nil, store.Errorf(store.KindTimeout, "read call", "%w", err)
	}
	return b, err
}

// timedReader reads a call's body. Only the time spent in Read counts against the client.
type timedReader struct {
	*call
	timeout time.Duration // what is left of it
}

func (t *timedReader) Read(p []byte) (int, error) {
	if len(t.peeked) > 0 {
		n := copy(p, t.peeked)
		t.peeked, t.left = t.peeked[n:], t.left-int64(n)
		return n, nil
	}
	began := time.Now()
	err := t.conn.SetReadDeadline(began.Add(t.timeout))
	if err != nil {
		return 0, err
	}
	n, err := t.request.Body.Read(p)
	t.left -= int64(n)
	t.timeout -= time.Since(began)
	return n, err
}
