package s3api

import (
	"errors"
	"net/http"
	"time"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/propagation"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/internal/served"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

// errCut says that the answer has begun and cannot be finished: the connection
// is cut, so that the client does not take a part for the whole.
var errCut = errors.New("the connection was closed in the middle of the response")

// ServeHTTP implements http.Handler.
func (g *Gateway) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.ContentLength == 0 && r.Header.Get("Expect") != "" {
		// net/http tells only those to continue who have a body to send. botocore takes
		// an answer without it for that of the next request on the connection as well,
		// and then waits a minute for more.
		w.WriteHeader(http.StatusContinue)
	}
	g.running.Begin()
	defer g.running.Done()
	if g.handle(w, r) != nil {
		panic(http.ErrAbortHandler)
	}
}

// handle answers a request. Its only error is errCut.
func (g *Gateway) handle(w http.ResponseWriter, r *http.Request) error {
	q := g.newRequest(w, r)
	defer q.releaseDocument()
	_ = q.conn.SetWriteDeadline(time.Time{}) // the previous request left one
	if r.ContentLength != 0 {
		// Who reads the body moves this. net/http would wait for ever for one that nobody wants.
		_ = q.conn.SetReadDeadline(q.began.Add(g.limits.Stall))
	}
	g.observer.begin()
	err := q.serve()
	_ = q.conn.SetWriteDeadline(time.Now().Add(g.limits.Stall)) // for what is still buffered
	q.account(err)
	g.observer.end(q, err)
	if errors.Is(err, errCut) {
		return err
	}
	q.releaseDocument()
	return q.discardBody()
}

func (q *request) releaseDocument() {
	q.document = nil
	q.claim.Release()
}

// serve runs the request and answers its error, if any. It returns the error
// for the log.
func (q *request) serve() error {
	if err := q.g.admit(q.ownCaller() != nil); err != nil {
		return q.fail(err)
	}
	defer q.g.leave()
	if err := q.route(); err != nil {
		return q.fail(err)
	}
	ctx := otel.GetTextMapPropagator().Extract(q.ctx(), propagation.HeaderCarrier(q.r.Header))
	ctx, span := q.g.tracer.Start(ctx, "s3."+q.op.name)
	ctx, counted := q.tally().Begin(ctx, served.Subject{Kind: store.KindObject, Write: q.writes()})
	q.r = q.r.WithContext(iam.WithLazyCaller(ctx, q))
	err := q.result(q.run())
	if err != nil && toS3(err).Code == s3err.InternalError {
		counted.Blame(store.KindOf(err))
	}
	counted.End(err)
	q.trace(span, err)
	return err
}

func (q *request) writes() bool { return q.r.Method != http.MethodGet && q.r.Method != http.MethodHead }

// tally returns where the request counts as a client's read or write. Changes of a bucket itself do not.
func (q *request) tally() *served.Tally {
	changesBucket := q.writes() && q.key == "" && q.r.Method != http.MethodPost
	if changesBucket || q.ownCaller() != nil {
		return nil
	}
	return q.g.tally
}

func (q *request) run() error {
	q.allowOrigin()
	if err := q.authenticate(); err != nil {
		return q.fail(err)
	}
	defer q.settle()
	if err := q.chargeCaller(); err != nil {
		return q.fail(err)
	}
	if q.who == nil {
		if err := q.g.admitStranger(); err != nil {
			return q.fail(err)
		}
		defer q.g.strangers.Add(-1)
	}
	q.safeguards = SafeguardsOf(q.ctx())
	for _, check := range []func() error{
		q.checkEndpoint, q.readOrigin, q.readImport, q.authorize, q.checkMigrationRun, q.chargePublic,
		q.refuseUnhonored, q.refuseEncryptionOfReads,
	} {
		if err := check(); err != nil {
			return q.fail(err)
		}
	}
	if q.b != nil {
		served.About(q.ctx(), q.bucket, q.writes())
	}
	if err := q.op.run(q); err != nil {
		return q.fail(err)
	}
	return nil
}

// route finds out what the request addresses and what it wants done.
func (q *request) route() (err error) {
	if q.target, err = parseTarget(q.r.Host, q.r.RequestURI, q.g.hosts); err != nil {
		return err
	}
	if err := q.mergeQueryHeaders(); err != nil {
		return err
	}
	if q.op, err = q.findOperation(); err != nil {
		return err
	}
	return checkHeaderSize(q.r.Header)
}

// fail answers err, or, if the answer has begun, cuts the connection.
func (q *request) fail(err error) error {
	e := toS3(err)
	switch {
	case q.w.started():
		return errors.Join(errCut, e)
	case e.Code == clientGone:
		return errors.Join(errCut, e)
	}
	q.refuseBody(e)
	q.writeError(e)
	return e
}

// writeError answers e.
func (q *request) writeError(e *s3err.Error) {
	for k, v := range e.Header {
		q.set(k, v)
	}
	status := e.Status()
	if status == http.StatusNotModified {
		q.w.WriteHeader(status)
		return
	}
	if q.endpoint == websiteEndpoint {
		q.writeErrorPage(e)
		return
	}
	_ = q.replyDoc(status, q.errorDoc(e)) // the client sees a short answer if this fails
}
