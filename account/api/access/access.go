// Package access lets signed requests in and answers out: what the APIs of EC2, EBS and
// EFS have in common before they look at what is asked, and after.
//
// A [Gate] reads a request's body whole, within bounds of size, time and memory, and verifies
// its signature. Only then does it take one of the places of running requests. Who names no access key that
// exists is refused before the body is read, and takes neither memory nor a place from
// others. Every request ends in one line of the log and in the metrics, whatever became
// of it.
package access

import (
	"crypto/sha256"
	"log/slog"
	"net/http"
	"sync"
	"time"
	"uuid"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/intake"
	"github.com/cairn-storage/cairn/internal/uri"
)

const (
	// maxRunning is how many requests run at once; others wait.
	maxRunning = 128
	// maxDocument bounds a body that is a short document, in bytes.
	maxDocument = 1 << 20
	// maxGuestBody bounds that of a request without a signature: a SAML assertion fits.
	maxGuestBody = 160 << 10
	// bodyTime and replyTime bound how long a body may take to come, and an answer
	// to go.
	bodyTime  = 30 * time.Second
	replyTime = 2 * time.Minute
)

// Config is what a gate needs.
type Config struct {
	Service string // in the credential's scope, the log and the metrics
	// Unsigned allows signatures that leave the body out without saying so, as the
	// clients of some services make them over TLS.
	Unsigned bool
	// Anonymous lets requests without a signature in, with a nil Who. They wait for places
	// of their own, so that they take none from others.
	Anonymous  bool
	Global     bool // see [sigv4.Authenticator]
	IAM        *iam.Service
	Region     string
	Logger     *slog.Logger
	Registerer prometheus.Registerer // nil: no metrics
}

// Gate lets requests of one service in. Its methods may be called concurrently.
type Gate struct {
	cfg     Config
	auth    *sigv4.Authenticator
	slots   chan struct{}
	guests  chan struct{} // the slots of requests without a signature
	answers *prometheus.CounterVec
}

// New returns a gate.
func New(cfg Config) (*Gate, error) {
	g := &Gate{
		cfg: cfg, auth: sigv4.NewAuthenticator(cfg.IAM, cfg.Region, cfg.Service), slots: make(chan struct{}, maxRunning),
		answers: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "cairn_" + cfg.Service + "_requests_total", Help: "Requests handled by the " + cfg.Service + " API.",
		}, []string{"operation", "status"}),
	}
	g.auth.Global, g.guests = cfg.Global, make(chan struct{}, maxRunning)
	if cfg.Registerer == nil {
		return g, nil
	}
	return g, cfg.Registerer.Register(g.answers)
}

// Close takes the metrics back.
func (g *Gate) Close() {
	if g.cfg.Registerer != nil {
		g.cfg.Registerer.Unregister(g.answers)
	}
}

// Request is a signed request with its body.
type Request struct {
	*http.Request
	ID     string // as the answer's header has it
	Who    *iam.Identity
	Origin *iam.Origin
	Path   string // decoded once
	Query  uri.Query
	Body   []byte
	Sum    [sha256.Size]byte // of the body
	path   string            // as it was sent
	claim  *intake.Claim     // the memory of Body

	// What was asked and answered, as far as the protocol got in decoding it.
	Operation     string
	Input, Output any
	// Call is what the audit will be told. An operation may add what only it knows.
	Call audit.Call
}

// Reply is an answer.
type Reply struct {
	Operation string // what was asked for, if it is known
	Status    int
	Header    map[string]string
	Body      []byte
	Err       error  // what the answer says is wrong, for the log
	Done      func() // if not nil, called when Body is not needed any more
}

// Block describes a body that is data, not a document.
type Block struct {
	Size   int64         // at most
	Buffer func() []byte // see [intake.Body]
}

// admit reads the request's body and, unless it is a guest's, verifies its signature.
func (g *Gate) admit(q *Request, w http.ResponseWriter, block *Block) (guest bool, err error) {
	conn := http.NewResponseController(w)
	_ = conn.SetReadDeadline(time.Now().Add(bodyTime)) // after an error the server may read what is left
	err = g.recognize(q)
	guest = g.cfg.Anonymous && err == sigv4.ErrNotSigned
	pool, limit := intake.Documents, int64(maxDocument)
	switch {
	case guest:
		pool, limit = intake.Anonymous, maxGuestBody
	case err != nil:
		return false, err
	case block != nil:
		pool = intake.Payloads
	}
	q.claim = pool.Claim(w)
	err = q.receive(conn, limit, block)
	if err == nil && !guest {
		err = g.identify(q)
	}
	if err == nil && block == nil {
		err = q.claim.ReserveParsing(q.Context(), len(q.Body))
	}
	return guest, err
}

// Serve reads a request, has it answered, and sends the answer. If block is nil, the body is
// a document of at most 1 MiB. A request that is not let in is given to answer with the
// reason: a [*sigv4.Error], or a [*store.Error].
func (g *Gate) Serve(w http.ResponseWriter, r *http.Request, block *Block, answer func(*Request, error) *Reply) {
	began := time.Now()
	q := &Request{Request: r, ID: uuid.New().String(), Origin: iam.OriginOf(r, g.cfg.Region, clustertime.Now())}
	defer func() { q.claim.Release() }()
	conn := http.NewResponseController(w)
	guest, err := g.admit(q, w, block)
	slots, leave := g.slots, func() {}
	if guest {
		slots = g.guests
	}
	if err == nil {
		select {
		case slots <- struct{}{}:
			leave = sync.OnceFunc(func() { <-slots })
			defer leave()
		case <-r.Context().Done():
			return
		}
	}
	var pass *iam.Pass
	if err == nil && !guest {
		pass, err = g.cfg.IAM.Admit(q.Context(), q.Who.CanonicalID)
		defer pass.Done()
	}
	a := answer(q, err)
	if a.Done != nil {
		defer a.Done()
	}
	g.record(q, a)
	if pass != nil { // an account that waits for its bandwidth must not keep others out
		leave()
		q.claim.Release()
		_ = pass.Wait(q.Context(), len(q.Body)+len(a.Body)) // fails only if the client has left
	}
	_ = conn.SetWriteDeadline(time.Now().Add(replyTime))
	_ = q.claim.Send(func() error {
		a.send(w, q)
		return nil
	})
	g.account(q, a, time.Since(began))
}
