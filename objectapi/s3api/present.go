package s3api

import (
	"context"
	"net"

	"github.com/cairn-storage/cairn/internal/sockio"
	"github.com/cairn-storage/cairn/store"
)

// connKey is where the context of a request has its connection.
type connKey struct{}

func withConn(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, c)
}

// present are rows that only change for clients who still wait for the answer. One that has
// hung up may have sent its request again elsewhere and then written something newer, while
// this process was stopped with the first one in its socket: carried out now, that would come
// back over what is newer.
type present struct{ store.Rows }

// Present returns the rows of a store as a gateway's requests use them: it does nothing for a
// client that has hung up. Who makes [Directories] takes them.
func Present(r store.Rows) store.Rows { return present{r} }

// Do implements [store.Rows].
func (p present) Do(ctx context.Context, ns store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	if c, ok := ctx.Value(connKey{}).(net.Conn); ok && sockio.HungUp(c) {
		return nil, &store.Error{Op: "change object", Kind: store.KindCanceled, Hint: "the client disconnected before the request was complete"}
	}
	return p.Rows.Do(ctx, ns, key, cmd, placed...)
}
