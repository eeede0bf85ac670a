package s3api

import (
	"io"
	"time"

	"github.com/cairn-storage/cairn/objectapi/s3err"
)

const (
	// discardLimit and discardTime bound what is read of the body of a request
	// that was refused.
	discardLimit = 64 << 20
	discardTime  = 10 * time.Second
)

// leftover is what becomes of a body that the client may still be sending when it is refused.
type leftover uint8

const (
	noLeftover leftover = iota
	discarded           // it is read, so that the client gets to read the answer
	abandoned           // the connection is closed
)

// refuseBody decides about the rest of the body before e is answered. A client that waits for
// "100 Continue" sends none, and must not be told to.
func (q *request) refuseBody(e *s3err.Error) {
	if waits := q.r.Header.Get("Expect") != "" && q.received == 0; waits || q.r.ContentLength == 0 || q.ownCaller() != nil {
		return
	}
	_ = q.conn.EnableFullDuplex()
	if e.Code != s3err.RequestTimeout {
		if q.g.discards.Add(1) <= int64(q.g.limits.Requests) {
			q.rest = discarded
			return
		}
		q.g.discards.Add(-1)
	}
	q.rest = abandoned
	q.set("Connection", "close")
}

// discardBody reads on behind an error that was answered before the end of the body. Many
// clients read the answer only when they have sent everything; were the connection closed
// before, they would see a reset instead of the error. The request has given up its place by
// now: anybody can be refused, and then be slow.
//
// It returns errCut if it does not reach the end. net/http would keep the connection, and read
// its next request from the middle of the body.
func (q *request) discardBody() error {
	if q.rest == noLeftover {
		return nil
	}
	_ = q.conn.Flush()
	if q.rest == abandoned {
		_ = q.conn.SetReadDeadline(time.Unix(1, 0)) // or the server would wait for the body before it closes
		return nil
	}
	defer q.g.discards.Add(-1)
	_ = q.conn.SetReadDeadline(time.Now().Add(discardTime))
	if _, err := io.CopyN(io.Discard, q.r.Body, discardLimit); err != io.EOF {
		return errCut
	}
	_ = q.conn.SetReadDeadline(time.Time{})
	return nil
}
