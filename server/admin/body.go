package admin

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/intake"
	"github.com/cairn-storage/cairn/store"
)

// bodyKind is how large a route's body may be, and so how long the server waits for it.
type bodyKind int

const (
	bodySmall  bodyKind = iota // up to maxBody
	bodyLarge                  // up to some tens of MiB
	bodyStream                 // of any size; the wait is for each read
)

var bodyWaits = [...]time.Duration{bodySmall: 30 * time.Second, bodyLarge: 10 * time.Minute, bodyStream: 10 * time.Minute}

// timedBody bounds the time that reads spend waiting for the client. The handler's own time does not count.
type timedBody struct {
	io.ReadCloser
	kind bodyKind
	left time.Duration

	mu   sync.Mutex
	conn *http.ResponseController // nil once the body or the handler has ended
}

// limitBodyTime gives the request's body a deadline. Call end before the handler returns.
func limitBodyTime(w http.ResponseWriter, r *http.Request, kind bodyKind) (end func()) {
	if r.ContentLength == 0 || fromConsole(r) { // the console times its own clients
		return func() {}
	}
	b := &timedBody{ReadCloser: r.Body, kind: kind, left: bodyWaits[kind], conn: http.NewResponseController(w)}
	r.Body = b
	// The HTTP server reads what the handler has left.
	return func() { b.setDeadline(time.Now().Add(drainTime), true) }
}

func (b *timedBody) setDeadline(t time.Time, last bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.conn != nil {
		_ = b.conn.SetReadDeadline(t) // unsupported only in tests without a connection
	}
	if last {
		b.conn = nil
	}
}

func (b *timedBody) Read(p []byte) (int, error) {
	start := time.Now()
	b.setDeadline(start.Add(b.left), false)
	n, err := b.ReadCloser.Read(p)
	b.setDeadline(time.Time{}, errors.Is(err, io.EOF))
	if b.kind != bodyStream {
		b.left -= time.Since(start)
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		err = store.Errorf(store.KindInvalid, "read request", "the body did not arrive within %v; send the request again", bodyWaits[b.kind])
	}
	return n, err
}

// bodyError is the error of a request whose body could not be read.
func bodyError(err error) error {
	if errors.As(err, new(*store.Error)) {
		return err
	}
	return store.Errorf(store.KindInvalid, "read request", "%w", err)
}

// readDocument returns a body of at most limit bytes, with memory to parse it until the request ends.
// It reads to the end; see [confirmedBody].
func readDocument(r *http.Request, limit int64) ([]byte, error) {
	rec := recordingOf(r)
	if rec.claim == nil {
		rec.claim = intake.Documents.Claim(rec)
	}
	doc, err := rec.claim.Read(r.Context(), intake.Body{Reader: r.Body, Size: -1, Limit: limit})
	if store.Is(err, store.KindTooLarge) {
		err = &http.MaxBytesError{Limit: limit}
	}
	if err != nil {
		return nil, bodyError(err)
	}
	return doc, rec.claim.ReserveParsing(r.Context(), len(doc))
}

// peekBody returns up to limit bytes of the body, and leaves all of it for the next reader.
func peekBody(r *http.Request, claim *intake.Claim, limit int64) ([]byte, error) {
	if r.Body == nil {
		r.Body = http.NoBody
	}
	b, err := claim.Read(r.Context(), intake.Body{Reader: io.LimitReader(r.Body, limit), Size: -1, Limit: limit})
	if err != nil {
		return nil, bodyError(err)
	}
	r.Body = io.NopCloser(io.MultiReader(bytes.NewReader(b), r.Body))
	return b, nil
}

// confirmedBody withholds the end of a body unless confirm succeeds after that has arrived.
type confirmedBody struct {
	io.ReadCloser
	left    int64 // negative: the length is unknown
	confirm func() error
	end     error // what every further read returns

	refused atomic.Pointer[error] // the error of confirm
}

func (b *confirmedBody) Read(p []byte) (int, error) {
	if b.end != nil {
		return 0, b.end
	}
	n, err := b.ReadCloser.Read(p)
	b.left -= int64(n)
	if b.left != 0 && !errors.Is(err, io.EOF) {
		return n, err
	}
	b.end = b.confirm()
	if b.end != nil {
		b.refused.Store(new(b.end))
		return 0, b.end
	}
	b.end = io.EOF
	return n, io.EOF
}

// refusal returns why the end was withheld, if it was. b may be nil.
func (b *confirmedBody) refusal() error {
	if b == nil || b.refused.Load() == nil {
		return nil
	}
	return *b.refused.Load()
}

// confirmAfterBody has the caller admitted again at the end of a body that was still arriving when the
// request was authenticated. The client chooses how long that takes.
func (m router) confirmAfterBody(r *http.Request, g gate) {
	rec := recordingOf(r)
	who := *rec.call.Who
	again := r.WithContext(r.Context())
	began := clustertime.Now() // a session may expire during an upload
	rec.late = &confirmedBody{ReadCloser: r.Body, left: r.ContentLength, confirm: func() error {
		if g.needsCurrentDecision() {
			if err := catchUp(again.Context(), m.users); err != nil {
				return err
			}
		}
		current, err := m.users.Resolve(again.Context(), who.Reference(), began)
		if store.Is(err, store.KindNotFound) {
			return denied(errors.New("the credentials of this request are no longer valid"), "run `cairn login` again")
		}
		if err != nil {
			return err
		}
		who.Principal = current.Principal
		return g.admit(m.callerOf(again, &who, &audit.Call{}))
	}}
	r.Body = rec.late
}
