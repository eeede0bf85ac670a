package s3api

import (
	"context"
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/internal/intake"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/sse"
)

// request is one request on its way through the gateway. Its fields are filled
// in from top to bottom; it belongs to the goroutine that serves it.
type request struct {
	g     *Gateway
	r     *http.Request
	w     *response
	conn  *http.ResponseController
	id    string
	began time.Time
	sent  http.Header // the headers as received; those of r include the x-amz-* query parameters

	target
	op *operation

	who         *sigv4.Caller   // nil: anonymous
	form        http.Header     // the fields of a POST, as the headers of a PUT
	claim       *intake.Claim   // the memory of document; nil if none was read
	document    []byte          // the body, once it has been read whole; of a POST, its tags
	aclRequired bool            // nothing but an ACL has allowed the request
	mfa         bool            // the caller has given a good one-time code
	origin      *machine.Origin // nil unless it is the write of a replica
	imported    *machine.Import // nil unless it is the write of a migration
	safeguards  Safeguards

	pass     *iam.Pass // its share of an account's budgets
	reserved []func()  // give back what it has of a quota

	contents // of the bucket

	customer *sse.CustomerKey // that the client has sent for the object
	sealing  sse.Object       // the key of the object that is written
	part     int              // which part of it the body is; 0: all of it

	created     *machine.Info   // the object that the request has made
	createdTags []machine.Pair  // of that
	found       *machine.Record // the one that it has read
	touched     []touch         // for access logs

	sendArmed time.Time // when the write deadline was last set
	late      error     // what failed although a document was sent; see slowly and visitFailed
	received  int64     // bytes of the body that were read
	rest      leftover  // of the body, behind an error
}

func (g *Gateway) newRequest(w http.ResponseWriter, r *http.Request) *request {
	q := &request{g: g, r: r, w: &response{ResponseWriter: w}, conn: http.NewResponseController(w), began: time.Now(), sent: r.Header}
	q.id = newID()
	h := w.Header()
	ids := [...]string{q.id, q.hostID()}
	h["x-amz-request-id"] = ids[:1:1]
	h["x-amz-id-2"] = ids[1:]
	h["Server"] = serverName
	return q
}

// serverName is a header of every answer. It must not be changed.
var serverName = []string{"Cairn"}

// newID returns 16 random hex digits.
func newID() string {
	const digits = "0123456789ABCDEF"
	var b [16]byte
	r := rand.Uint64()
	for i := range b {
		b[i] = digits[r&15]
		r >>= 4
	}
	return string(b[:])
}

// hostID is the second id that S3 gives each answer. It says no more than the
// first.
func (q *request) hostID() string { return base64.StdEncoding.EncodeToString([]byte(q.id)) }

func (q *request) ctx() context.Context { return q.r.Context() }

// header returns a header of the request without spaces around it.
func (q *request) header(name string) string { return strings.TrimSpace(q.r.Header.Get(name)) }

// owner returns the canonical id of the caller's account; "" if it is anonymous or a service.
func (q *request) owner() string {
	if q.who == nil {
		return ""
	}
	return q.who.CanonicalID
}

// cause returns what the events of a bucket say of the request.
func (q *request) cause(b *bucket.Bucket) (c machine.Cause) {
	c.KeepNull = q.safeguards.KeepNull
	if c.Origin, c.Import = q.origin, q.imported; !b.Has(bucket.FieldNotification) {
		return c
	}
	c.Operation, c.Request = q.op.name, q.id
	c.Address, _, _ = net.SplitHostPort(q.r.RemoteAddr)
	c.Requester = q.owner()
	return c
}

func invalidArgument(name, value, message string) error {
	return s3err.Msg(s3err.InvalidArgument, message).With("ArgumentName", name).With("ArgumentValue", value)
}

func invalidRequest(format string, args ...any) error {
	return s3err.Msg(s3err.InvalidRequest, fmt.Sprintf(format, args...))
}

func notImplemented(what string) error {
	return s3err.Msg(s3err.NotImplemented, what+" is not supported by this version of Cairn.")
}
