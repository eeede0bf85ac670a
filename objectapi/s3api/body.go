package s3api

import (
	"io"
	"strconv"

	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/internal/intake"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

// maxXML bounds a request body that is a document. A Complete of 10,000 parts
// with checksums has 2 MB.
const maxXML = 4 << 20

// body is the decoded body of a request.
type body struct {
	io.Reader
	size   int64         // decoded; unknownSize if its end alone tells
	chunks *sigv4.Chunks // nil if it is not in aws-chunked encoding
}

func (b *body) close() {
	if b.chunks != nil {
		b.chunks.Close()
	}
}

// trailer returns a header that followed the body, which has been read.
func (b *body) trailer(name string) string {
	if b.chunks != nil {
		for _, t := range b.chunks.Trailers() {
			if t.Name == name {
				return t.Value
			}
		}
	}
	return ""
}

// openBody returns the request's body, of at most limit bytes. Close it.
func (q *request) openBody(limit int64) (*body, error) {
	in := q.incoming()
	payload := q.payload()
	b := &body{Reader: in, size: q.r.ContentLength}
	if payload.Streaming() {
		size, err := strconv.ParseInt(q.header("x-amz-decoded-content-length"), 10, 64)
		if err != nil || size < 0 {
			return nil, s3err.New(s3err.MissingContentLength)
		}
		b.size = size
	}
	if b.size > limit {
		return nil, s3err.New(s3err.EntityTooLarge).
			With("ProposedSize", strconv.FormatInt(b.size, 10)).
			With("MaxSizeAllowed", strconv.FormatInt(limit, 10))
	}
	if payload.Streaming() {
		var signer *sigv4.Signer
		if q.who != nil {
			signer = q.who.Signer
		} else if payload != sigv4.UnsignedTrailer {
			return nil, invalidRequest("The body of a request that is not signed cannot have signed chunks.")
		}
		b.chunks = sigv4.NewChunks(in, payload, signer, b.size, q.header("x-amz-trailer"))
		b.Reader = b.chunks
	}
	return b, nil
}

// payload says how the request's body is protected.
func (q *request) payload() sigv4.Payload {
	if q.who == nil {
		return sigv4.Payload(q.header("X-Amz-Content-Sha256"))
	}
	return q.who.Payload
}

// readDocument reads a small body whole and checks its digests. With must, one
// of Content-MD5 and x-amz-checksum-* has to be there.
func (q *request) readDocument(must bool) ([]byte, error) {
	want, err := q.expectedDigests()
	if err != nil {
		return nil, err
	}
	if must && !want.given() {
		return nil, invalidRequest("Missing required header for this request: Content-MD5 OR x-amz-checksum-*")
	}
	return q.readChecked(want)
}

// readUnsummedDocument is readDocument for a request whose x-amz-checksum-*
// header is not about its body.
func (q *request) readUnsummedDocument() ([]byte, error) {
	want := &digests{sha256: q.payload().Hash()}
	if err := want.readMD5(q.r.Header); err != nil {
		return nil, err
	}
	return q.readChecked(want)
}

// readChecked reads the body once: a policy may have asked for it before the operation does.
func (q *request) readChecked(want *digests) ([]byte, error) {
	if q.document != nil {
		return q.document, nil
	}
	b, err := q.openBody(maxXML)
	if err != nil {
		if toS3(err).Code == s3err.EntityTooLarge {
			return nil, s3err.New(s3err.MaxMessageLengthExceeded)
		}
		return nil, err
	}
	defer b.close()
	if b.size == unknownSize {
		return nil, s3err.New(s3err.MissingContentLength)
	}
	doc, err := q.receive(b)
	if err != nil {
		return nil, err
	}
	hash := q.g.hasher.Start(b.size, want.algorithms()...)
	defer hash.Close()
	hash.Write(doc, nil)
	if err := want.check(hash.Sum(), b); err != nil {
		return nil, err
	}
	q.document = doc
	return doc, nil
}

// receive reads a document within the node's memory, which the request keeps until it ends.
func (q *request) receive(b *body) ([]byte, error) {
	if q.claim == nil {
		q.claim = q.pool().Claim(q.w.ResponseWriter)
	}
	doc, err := q.claim.Read(q.ctx(), intake.Body{Reader: b, Size: b.size, Limit: maxXML})
	if store.Is(err, store.KindTooLarge) {
		return nil, errLongBody()
	}
	if err != nil {
		return nil, bodyError(err)
	}
	return doc, q.claim.ReserveParsing(q.ctx(), len(doc))
}

func (q *request) pool() *intake.Pool {
	if q.who == nil {
		return intake.Anonymous
	}
	return intake.Documents
}

func errLongBody() error {
	return s3err.Msg(s3err.IncompleteBody, "The body is longer than its stated length.")
}

// maxBody is the largest body of one PUT or part.
const maxBody = machine.MaxSingle
