package remote

import (
	"context"
	"encoding/hex"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/uri"
	"github.com/cairn-storage/cairn/internal/xgcm"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/remote/protocol"
	"github.com/cairn-storage/cairn/store"
)

// entry is what a client was let in with.
type entry struct {
	turn chan struct{} // who signs in holds it; others wait for what he gets

	mu    sync.Mutex
	token string // "": none
	renew time.Time
	ns    store.NS
	key   []byte // see DataKey
}

func (e *entry) namespace() store.NS {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.ns
}

// current returns the token, or "" if it is time for another.
func (e *entry) current() string {
	e.mu.Lock()
	defer e.mu.Unlock()
	if time.Now().After(e.renew) {
		return ""
	}
	return e.token
}

// last returns the token, also if it is time for another.
func (e *entry) last() string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.token
}

// drop forgets a token that may not be good any more.
func (e *entry) drop(token string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.token == token {
		e.token = ""
	}
}

// token returns a token that holds, signing in at node if there is none. One does
// it for all who wait.
func (c *Client) token(ctx context.Context, node string) (string, error) {
	if t := c.entry.current(); t != "" {
		return t, nil
	}
	select {
	case c.entry.turn <- struct{}{}:
		defer func() { <-c.entry.turn }()
	case <-ctx.Done():
		return "", ctx.Err()
	}
	if t := c.entry.current(); t != "" {
		return t, nil
	}
	return c.signIn(ctx, node)
}

// signIn signs in. The nonce is always the same, so that commands keep their names.
func (c *Client) signIn(ctx context.Context, node string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, protocol.TransferTime(0))
	defer cancel()
	query := uri.Query{{Name: "client", Value: hex.EncodeToString(c.nonce[:])}, {Name: "filesystem", Value: c.cfg.Filesystem}}
	if c.cfg.AccessPoint != "" {
		query = append(query, uri.Param{Name: "accesspoint", Value: c.cfg.AccessPoint})
	}
	header, err := c.cfg.Service.Sign(ctx, node, query)
	if err != nil {
		return "", err
	}
	began := time.Now()
	var s pb.RemoteSession
	path := protocol.PathSession + "?" + string(query.AppendCanonical(nil, ""))
	if err := c.exchange(ctx, node, header, &request{path: path, reply: &s}); err != nil {
		return "", err
	}
	if n := len(s.DataKey); n != 0 && n != xgcm.KeySize {
		return "", &store.Error{Op: "sign in", Kind: store.KindUnknownFormat, Resource: c.cfg.Filesystem, Hint: "it was encrypted by a newer version; upgrade Cairn on this host"}
	}
	c.entry.mu.Lock()
	defer c.entry.mu.Unlock()
	if c.entry.ns != 0 && c.entry.ns != store.NS(s.Ns) {
		return "", &store.Error{Op: "sign in", Kind: store.KindNotFound, Resource: c.cfg.Filesystem, Hint: "the filesystem was deleted, and a new one has its name; mount it again"}
	}
	c.entry.token, c.entry.ns, c.entry.key = s.Token, store.NS(s.Ns), s.DataKey
	life := time.Duration(s.LifeMs) * time.Millisecond
	c.entry.renew = began.Add(life*2/3 - rand.N(life/6+1)) // mounts that began together drift apart
	return c.entry.token, nil
}
