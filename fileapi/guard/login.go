package guard

import (
	"context"
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/uri"
	"github.com/cairn-storage/cairn/remote/protocol"
)

// KeySource gives the access key to sign in with. It is asked at each sign-in, every few minutes,
// and calls wait for it. A [sigv4.AccessKey] gives itself.
type KeySource interface {
	Retrieve(context.Context) (sigv4.AccessKey, error)
}

// Login is the mount's side of a sign-in. It implements remote.Service for filesystems.
type Login struct {
	Region string
	Key    KeySource
}

// Sign signs a sign-in with the current access key.
func (l Login) Sign(ctx context.Context, node string, query uri.Query) (http.Header, error) {
	key, err := l.Key.Retrieve(ctx)
	if err != nil {
		return nil, err
	}
	signed := &sigv4.Request{Method: http.MethodPost, Path: protocol.PathSession, Query: query, Host: node, Header: http.Header{}}
	key.Sign(signed, l.Region, protocol.Service, time.Now())
	return signed.Header, nil
}

// MovesData is [machine.MovesData].
func (Login) MovesData(cmd []byte) bool { return machine.MovesData(cmd) }

// Patience returns how long a query may wait for notices.
func (Login) Patience(query []byte) time.Duration {
	_, patience := machine.Waits(query)
	return patience
}
