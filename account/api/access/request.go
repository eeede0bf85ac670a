package access

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/intake"
	"github.com/cairn-storage/cairn/internal/uri"
	"github.com/cairn-storage/cairn/store"
)

// recognize takes the request's target apart and refuses it if its signature cannot be
// good.
func (g *Gate) recognize(q *Request) (err error) {
	var query string
	q.path, query = uri.Split(q.RequestURI)
	if q.Path, err = uri.Decode(q.path); err == nil {
		q.Query, err = uri.ParseQuery(query)
	}
	if err != nil {
		return store.Errorf(store.KindInvalid, "read request", "%w", err)
	}
	hash := cmp.Or(q.Header.Get("x-amz-content-sha256"), string(sigv4.Unsigned))
	return g.auth.Recognize(q.Context(), q.signed(hash), clustertime.Now())
}

// signed returns what the signature covers, with a body of a hash. Clients of all services but
// S3 encode a path again that is encoded already.
func (q *Request) signed(hash string) *sigv4.Request {
	return &sigv4.Request{
		Method: q.Method, Path: q.path, Query: q.Query, Host: q.Host, Header: q.Header,
		ContentLength: q.ContentLength, Transfer: q.TransferEncoding, BodyHash: hash,
	}
}

// receive reads a body of at most limit bytes, into block if that is not nil.
func (q *Request) receive(conn *http.ResponseController, limit int64, block *Block) (err error) {
	body := intake.Body{Reader: q.Request.Body, Size: q.ContentLength, Limit: limit}
	if block != nil {
		body.Limit = block.Size
	}
	if block != nil && (body.Size < 0 || body.Size == block.Size) { // a shorter body does not pay for the buffer
		body.Buffer = block.Buffer
	}
	q.Body, err = q.claim.Read(q.Context(), body)
	if err != nil && store.KindOf(err) == store.KindInternal {
		return store.Errorf(store.KindInvalid, "read request", "the body: %w", err)
	}
	if err != nil {
		return err
	}
	_ = conn.SetReadDeadline(time.Time{}) // or it would look like the connection's end
	q.Sum = sha256.Sum256(q.Body)
	return nil
}

// Decode replaces the body with at most limit bytes of r, which decompresses it. The errors are
// those of [intake.Claim.Read].
func (q *Request) Decode(r io.Reader, limit int64) (err error) {
	q.Body, err = q.claim.Read(q.Context(), intake.Body{Reader: r, Size: -1, Limit: limit})
	if err != nil {
		return err
	}
	return q.claim.ReserveParsing(q.Context(), len(q.Body))
}

// identify verifies the signature.
func (g *Gate) identify(q *Request) error {
	signed := q.signed(hex.EncodeToString(q.Sum[:]))
	signed.OrUnsigned = g.cfg.Unsigned
	who, err := g.auth.Authenticate(q.Context(), signed, clustertime.Now())
	if err != nil {
		return err
	}
	q.Who = who.Identity
	q.Request = q.WithContext(iam.WithCaller(q.Context(), q.Who, q.Origin))
	return nil
}

// Caller returns the request's caller, for operations that authorize themselves.
func (q *Request) Caller() *caller.Caller { return caller.Signed(q.Request, q.Who, q.Origin, &q.Call) }

// Authorize is [iam.Identity.Authorize] of the request's caller and origin.
func (q *Request) Authorize(r iam.Request) error {
	r.Origin = q.Origin
	q.Call.Touch(r.Resource, r.Owner)
	return q.Who.Authorize(&r)
}
