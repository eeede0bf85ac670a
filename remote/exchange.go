package remote

import (
	"context"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"net"
	"net/http"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cairn-storage/cairn/internal/retry"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/remote/protocol"
	"github.com/cairn-storage/cairn/store"
)

// request is one call of a client. Another attempt of it writes reply and got anew.
type request struct {
	path  string
	head  proto.Message // nil: there is no body
	tail  []byte
	reply proto.Message
	into  []byte           // for the answer's tail, which must be that long; nil: any length
	got   []byte           // the answer's tail
	crc   uint32           // of got
	check func() error     // tells whether the reply is whole; may be nil
	waits bool             // it is a query that waits
	held  time.Duration    // for how long the node may hold it back, beyond what is usual
	told  func(status int) // is called for each interim response; may be nil
}

const (
	// patience is how long a call is repeated, if its context does not end before: half
	// as long as groups remember a command, so that it never runs a second time.
	patience = store.CommandMemory / 2

	firstPause = 20 * time.Millisecond
	maxPause   = time.Second
)

// call sends q to one node after the other until one answers. What a node says is
// returned as it is, but for errors that another node may not have. At the end of
// patience the error is [store.KindTimeout] if q may have had an effect, else
// [store.KindUnavailable].
func (c *Client) call(ctx context.Context, q *request) error {
	patient, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	unknown, backoff := false, retry.Jittered(firstPause, maxPause, 0.5)
	// A node that reports no quorum may still serve reads, so the other calls stay there. This one
	// looks aside, in case it is only that node which is cut off.
	aside, broke := uint64(0), false
	for tried := uint64(1); ; tried++ {
		all, at := c.Nodes(), c.at.Load()
		nodes := uint64(len(all))
		err := c.attempt(patient, all[(at+aside)%nodes], q, broke)
		broke = errors.As(err, new(*brokenError))
		if err == nil || !elsewhere(err, tried <= nodes) {
			if aside != 0 {
				c.at.CompareAndSwap(at, (at+aside)%nodes)
			}
			return err
		}
		switch {
		case protocol.BadToken(err):
		case store.NoQuorum(err) && q.path == protocol.PathDo, aside%nodes != 0:
			aside++
		default:
			c.at.CompareAndSwap(at, (at+1)%nodes)
		}
		unknown = unknown || !store.Is(err, store.KindUnavailable) && !protocol.BadToken(err)
		pause := backoff.Next() // grows with every attempt, but is slept only once a round
		if tried%nodes == 0 && retry.Sleep(patient, pause) != nil || patient.Err() != nil {
			return gaveUp(ctx, unknown, err)
		}
	}
}

// elsewhere reports whether another node may do what one did not. Damage is worth
// one try of each.
func elsewhere(err error, firstRound bool) bool {
	switch store.KindOf(err) {
	case store.KindUnavailable, store.KindTimeout, store.KindCanceled, store.KindMoved:
		return true
	case store.KindCorrupt:
		return firstRound
	}
	return protocol.BadToken(err)
}

func gaveUp(ctx context.Context, unknown bool, last error) error {
	kind := store.KindUnavailable
	if unknown {
		kind = store.KindTimeout
	}
	if ctx.Err() != nil {
		kind = store.KindOf(ctx.Err())
	}
	return &store.Error{Op: "call", Kind: kind, Err: last, Hint: "no node is responding correctly; see `cairn status`"}
}

// attempt sends q to one node. It gives up when the node has said nothing for long, or hangs. After a
// call that broke off, a small one shows whether the node serves before much is sent.
func (c *Client) attempt(ctx context.Context, node string, q *request, afterBreak bool) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	limit := protocol.TransferTime(len(q.tail) + len(q.into))
	end := time.AfterFunc(limit+q.held, cancel)
	defer end.Stop()
	doubt := time.AfterFunc(c.silence.allowed()+q.held, func() { c.watch(ctx, cancel, node) })
	defer doubt.Stop()
	began := time.Now()
	heard := sync.OnceFunc(func() {
		if !c.movesData(q) && !q.waits {
			c.silence.took(time.Since(began))
		}
	})
	q.told = func(status int) {
		heard()
		if status == protocol.StatusWaiting {
			end.Reset(limit)
		}
		if doubt.Stop() {
			doubt.Reset(c.silence.allowed())
		}
	}
	token, err := c.token(ctx, node)
	if err != nil {
		return err
	}
	header := http.Header{"Authorization": {token}}
	if afterBreak && len(q.tail) > maxInline {
		err = c.exchange(ctx, node, header, &request{path: protocol.PathName, head: &pb.RemoteName{}, reply: &pb.NameRow{}})
	}
	if err == nil {
		err = c.exchange(ctx, node, header, q)
	}
	if err == nil {
		heard()
	}
	if err == nil && q.check != nil {
		err = q.check()
	}
	if protocol.BadToken(err) {
		c.entry.drop(token)
	}
	return err
}

// brokenError is the cause of an error that no node has returned.
type brokenError struct{ error }

// broken returns the error of a call that got no answer.
func broken(node string, err error) error {
	var known *store.Error
	if errors.As(err, &known) {
		return known // of another cluster
	}
	kind := store.KindTimeout
	var op *net.OpError
	if errors.As(err, &op) && op.Op == "dial" {
		kind = store.KindUnavailable
	}
	return &store.Error{Op: "call", Kind: kind, Resource: node, Err: &brokenError{err}}
}

// exchange is one request and its answer. The pool reads q.tail no more when
// it returns.
func (c *Client) exchange(ctx context.Context, node string, header http.Header, q *request) error {
	p := &post{
		lane: lane{node, c.movesData(q)}, path: q.path, header: header, waiting: q.told,
		read: func(resp *http.Response) error { return q.read(node, resp) },
	}
	if q.head != nil {
		head, err := protocol.EncodeHead(q.head)
		if err != nil {
			return err
		}
		p.body = [2][]byte{head, q.tail}
	}
	return c.conns.do(ctx, p)
}

func (c *Client) movesData(q *request) bool {
	return q.path == protocol.PathPut || q.path == protocol.PathGet || q.path == protocol.PathDo && c.cfg.Service.MovesData(q.tail)
}

// read takes an answer apart.
func (q *request) read(node string, resp *http.Response) error {
	n := resp.ContentLength
	if n < 0 || n > protocol.MaxAnswer {
		return broken(node, errors.New("the response has no length, or is too long"))
	}
	if resp.StatusCode != http.StatusOK {
		b, err := io.ReadAll(io.LimitReader(resp.Body, protocol.MaxHead))
		if err != nil || resp.StatusCode != protocol.StatusFailed {
			return broken(node, errors.Join(errors.New(resp.Status), err))
		}
		return store.DecodeError(b)
	}
	var prefix [protocol.HeadPrefix]byte
	if _, err := io.ReadFull(resp.Body, prefix[:]); err != nil {
		return broken(node, err)
	}
	size := int64(binary.BigEndian.Uint32(prefix[:]))
	tail := n - protocol.HeadPrefix - size
	if size > protocol.MaxHead || tail < 0 || q.into != nil && tail != int64(len(q.into)) {
		return broken(node, errors.New("the response has an unexpected length"))
	}
	head := make([]byte, size)
	if _, err := io.ReadFull(resp.Body, head); err != nil {
		return broken(node, err)
	}
	if err := proto.Unmarshal(head, q.reply); err != nil {
		return broken(node, err)
	}
	if q.got = q.into; q.got == nil {
		q.got = make([]byte, tail)
	}
	q.crc = 0
	if _, err := io.ReadFull(&summing{resp.Body, &q.crc}, q.got); err != nil {
		return broken(node, err)
	}
	return nil
}

// summing adds what is read to a crc32c, while it is in the processor's cache.
type summing struct {
	io.Reader
	crc *uint32
}

func (s *summing) Read(p []byte) (int, error) {
	n, err := s.Reader.Read(p)
	*s.crc = crc32.Update(*s.crc, protocol.Castagnoli, p[:n])
	return n, err
}
