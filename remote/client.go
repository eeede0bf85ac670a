package remote

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	mrand "math/rand/v2"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"
	"golang.org/x/sync/singleflight"

	"github.com/cairn-storage/cairn/internal/catrust"
	"github.com/cairn-storage/cairn/internal/sequence"
	"github.com/cairn-storage/cairn/internal/sockio"
	"github.com/cairn-storage/cairn/internal/uri"
	"github.com/cairn-storage/cairn/internal/xgcm"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/remote/protocol"
	"github.com/cairn-storage/cairn/store"
)

// ClientConfig says where the cluster is and who asks.
type ClientConfig struct {
	Nodes      []string // HOST:PORT of the nodes to use; others stand in while none of these serves
	Standbys   []string // are added to the standbys that the cluster names
	CA         []byte   // pki.Fingerprint of the cluster's CA
	Service    Service
	Filesystem string // its name or id
	// AccessPoint is the id of the one to mount through; empty: none.
	AccessPoint string
	// Secret is that of a client in another process, in whose place this one will be. Until it
	// is, see [Client.Continue], it may only ask. nil: it is a client of its own.
	Secret []byte
	// InOrder begins with the first of Nodes instead of a random one.
	InOrder bool
	// Dial connects to a node; nil: over TCP.
	Dial func(ctx context.Context, network, addr string) (net.Conn, error)
}

// Service is what a client needs from the service whose commands it carries.
type Service interface {
	// Sign returns the header that authenticates a sign-in at a node.
	Sign(ctx context.Context, node string, query uri.Query) (http.Header, error)
	// MovesData reports whether a command carries file data. Other commands never queue behind it.
	MovesData(cmd []byte) bool
	// Patience returns how long a query may wait for something to happen, or 0.
	Patience(query []byte) time.Duration
}

// Client is the [store.Store] of a process that is not a node, confined to one
// filesystem. Its methods may be called concurrently.
type Client struct {
	cfg   ClientConfig
	conns pool
	nonce [protocol.NonceSize]byte
	names *sequence.Session        // the node puts the client's number in
	known atomic.Pointer[[]string] // see Nodes
	at    atomic.Uint64            // the node in use is Nodes()[at % len]
	entry entry
	reads reads
	room  *semaphore.Weighted // bytes of blobs on their way
	grant []byte

	knocks  *http.Transport // see knock
	asked   singleflight.Group
	silence silence

	stop    context.CancelFunc
	running sync.WaitGroup
}

var _ store.Store = (*Client)(nil)

const (
	connectTime = 3 * time.Second
	// openTime is how long a node is looked for that lets the client in.
	openTime = 5 * time.Minute
	// maxConns bounds the connections to a node, and so the calls at a time, of each kind.
	maxConns = 64
	// maxInFlight bounds the bytes of blobs on their way, so that each has its share
	// of a slow line.
	maxInFlight = 4 * store.MaxBlob
)

// Open signs in. It tries until a node answers or ctx ends, 5 minutes if that has no deadline.
// Errors: [store.KindDenied] if the policies do not allow the mount, the key is no
// good, or the server is of another cluster. Close the client.
func Open(ctx context.Context, cfg ClientConfig) (*Client, error) {
	if len(cfg.Nodes) == 0 {
		return nil, store.Errorf(store.KindInvalid, "open filesystem", "no node address was given")
	}
	c := newClient(cfg)
	if err := c.open(ctx); err != nil {
		return nil, err
	}
	return c, nil
}

func newClient(cfg ClientConfig) *Client {
	t := transport(cfg.CA)
	if cfg.Dial != nil {
		t.DialContext = cfg.Dial
	}
	c := &Client{cfg: cfg, conns: pool{settings: t, slots: map[lane]chan struct{}{}}, knocks: t.Clone(), names: sequence.NewSession(1), room: semaphore.NewWeighted(maxInFlight)}
	c.entry.turn = make(chan struct{}, 1)
	if copy(c.nonce[:], cfg.Secret) == 0 {
		_, _ = rand.Read(c.nonce[:]) // never fails
	}
	c.known.Store(new(slices.Concat(cfg.Nodes, cfg.Standbys)))
	if !cfg.InOrder {
		c.at.Store(uint64(mrand.IntN(len(cfg.Nodes)))) // thousands of clients spread themselves
	}
	return c
}

func (c *Client) open(ctx context.Context) error {
	if _, bounded := ctx.Deadline(); !bounded {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, openTime)
		defer cancel()
	}
	var row pb.NameRow
	err := c.call(ctx, &request{path: protocol.PathName, head: &pb.RemoteName{}, reply: &row})
	if err == nil {
		c.cfg.Filesystem = row.Name // to find one by its id takes longer
		c.grant = row.Attrs
	}
	if err != nil {
		c.hangUp()
		return err
	}
	c.presumeStandbys(ctx)
	life, stop := context.WithCancel(context.Background())
	c.stop = stop
	c.running.Go(func() { c.announce(life) })
	c.running.Go(func() { c.keepNear(life) })
	return nil
}

// transport makes connections to nodes of the cluster whose CA has the fingerprint.
func transport(ca []byte) *http.Transport {
	trust := catrust.TrustCA(ca)
	trust.NextProtos = []string{"http/1.1"}
	dialer := net.Dialer{Timeout: connectTime, KeepAliveConfig: net.KeepAliveConfig{
		Enable: true, Idle: 4 * time.Second, Interval: 2 * time.Second, Count: 3, // a machine that is gone says nothing
	}}
	return &http.Transport{
		DialContext: func(ctx context.Context, network, addr string) (net.Conn, error) {
			conn, err := dialer.DialContext(ctx, network, addr)
			if err != nil {
				return nil, err
			}
			return &sockio.Corker{Conn: sockio.Wrap(conn), Pool: protocol.CorkBuffers}, nil
		},
		TLSClientConfig: trust, TLSHandshakeTimeout: protocol.HeaderTime, DisableCompression: true,
		MaxConnsPerHost: maxConns, MaxIdleConnsPerHost: maxConns, IdleConnTimeout: protocol.IdleTime * 3 / 4,
	}
}

// VerifiesUnder reports whether the node in use also belongs to the CA of another fingerprint, as it
// does after the cluster's CA has been rotated.
func (c *Client) VerifiesUnder(ctx context.Context, ca []byte) bool {
	all := c.Nodes()
	dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: connectTime}, Config: transport(ca).TLSClientConfig}
	conn, err := dialer.DialContext(ctx, "tcp", all[c.at.Load()%uint64(len(all))])
	if err == nil {
		conn.Close()
	}
	return err == nil
}

// Close ends the client. No call may run.
func (c *Client) Close() {
	c.stop()
	c.running.Wait()
	c.hangUp()
}

func (c *Client) hangUp() {
	c.conns.closeIf(func(*pooledConn) bool { return true })
	c.knocks.CloseIdleConnections()
}

// Secret returns what makes the cluster take another client of the same account for this one.
func (c *Client) Secret() []byte { return c.nonce[:] }

// Beyond returns how another process can name commands when it goes on in the place of this
// client: see Continue.
func (c *Client) Beyond() uint64 { return c.names.Beyond() }

// Continue begins to be the client that another process was, which returned beyond and waits for
// no command any more.
func (c *Client) Continue(beyond uint64) { c.names.Continue(beyond) }

// NS returns the filesystem's namespace.
func (c *Client) NS() store.NS { return c.entry.namespace() }

// DataKey returns what the bytes of the filesystem's files are to be encrypted with; nil: they
// are not.
func (c *Client) DataKey() *xgcm.Key {
	c.entry.mu.Lock()
	defer c.entry.mu.Unlock()
	if len(c.entry.key) == 0 {
		return nil
	}
	return xgcm.New([xgcm.KeySize]byte(c.entry.key))
}

// Grant returns what the client was allowed when it was opened, as the service encodes it.
func (c *Client) Grant() []byte { return c.grant }

// mine refuses what the client was not let in for. The server would not do it
// either: a call names no namespace.
func (c *Client) mine(op string, ns store.NS) error {
	if ns != c.NS() {
		return denied(op)
	}
	return nil
}

func denied(op string) error {
	return &store.Error{Op: op, Kind: store.KindDenied, Hint: "a mount can access only its own filesystem"}
}
