package access

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/internal/clustertime"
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

// receive reads the body.
func (q *Request) receive(conn *http.ResponseController, buffer func() []byte) (err error) {
	_ = conn.SetReadDeadline(time.Now().Add(bodyTime)) // unsupported only in tests without a connection
	defer conn.SetReadDeadline(time.Time{})            // or it would look like the connection's end
	if buffer == nil {
		q.Body, err = io.ReadAll(io.LimitReader(q.Request.Body, maxDocument+1))
		if len(q.Body) > maxDocument {
			err = tooLarge()
		}
	} else {
		q.Body, err = readInto(buffer(), q.Request.Body)
	}
	if err != nil && store.KindOf(err) == store.KindInternal {
		err = store.Errorf(store.KindInvalid, "read request", "the body: %w", err)
	}
	q.Sum = sha256.Sum256(q.Body)
	return err
}

func tooLarge() error {
	return store.Errorf(store.KindTooLarge, "read request", "the body is too large")
}

// readInto reads all of r into buf.
func readInto(buf []byte, r io.Reader) ([]byte, error) {
	n, err := io.ReadFull(r, buf)
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return buf[:n], nil
	case err != nil:
		return buf[:n], err
	}
	var more [1]byte
	if n, _ := io.ReadFull(r, more[:]); n > 0 {
		return buf, tooLarge()
	}
	return buf, nil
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
