package nbd

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"fmt"
	"net"

	"github.com/cairn-storage/cairn/store"
)

// Errors of a [Negotiator] that retrying does not cure.
var (
	ErrTLSRequired = errors.New("the node requires TLS")
	ErrNoFailover  = errors.New("the node is too old to support failover; upgrade it")
)

// rejection is a server's error reply to an option.
type rejection struct {
	code replyCode
	text string
}

func (r *rejection) Error() string { return fmt.Sprintf("refused (%#x): %s", uint32(r.code), r.text) }

// Negotiator is a client's connection with [Failover] that is not attached yet. One goroutine
// may use it at a time. After an error it is closed.
//
// Errors are [store.KindNotFound] or [store.KindDenied] if the server has rejected the export,
// and [store.KindUnavailable] otherwise.
type Negotiator struct {
	c       *Client
	address string
}

// Dial connects to a server over TCP, with TLS unless secure is nil.
func Dial(ctx context.Context, address string, secure *tls.Config) (*Negotiator, error) {
	host, _, _ := net.SplitHostPort(address)
	n, err := dialAs(ctx, address, host, secure)
	if net.ParseIP(host) != nil && errors.As(err, new(x509.HostnameError)) {
		return dialAs(ctx, address, anyNode, secure)
	}
	return n, err
}

// anyNode is the name that a client asks for if it dials a translated address, such as that of a
// Kubernetes Service. TLS does not tell the server which IP address was dialled. The cluster's own
// authority certifies any name that is asked for, and no public one certifies this one.
const anyNode = "volumes.cairn.invalid"

func dialAs(ctx context.Context, address, name string, secure *tls.Config) (*Negotiator, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, store.Errorf(store.KindUnavailable, "connect to NBD", "%w", err)
	}
	if secure != nil {
		secure = secure.Clone()
		secure.ServerName = name
		secure.DynamicRecordSizingDisabled = true
	}
	n := &Negotiator{clientOn(conn), address}
	return n, n.step(ctx, func() error {
		if err := n.c.greet(secure); err != nil {
			return err
		}
		return n.c.ask(optFailover, make([]byte, 8))
	})
}

// Describe returns the size, the mode and the route of an export.
func (n *Negotiator) Describe(ctx context.Context, export string) (Info, error) {
	err := n.step(ctx, func() error { return n.ask(optInfo, export) })
	return n.c.info, err
}

// Hosts returns some of the hosts that are connected to an export.
func (n *Negotiator) Hosts(ctx context.Context, export string) ([]string, error) {
	if err := n.step(ctx, func() error { return n.ask(optInfo, export, infoHosts) }); err != nil {
		return nil, err
	}
	return n.c.info.Route.Hosts, nil
}

// Attach ends the negotiation. See [Failover] for retire.
func (n *Negotiator) Attach(ctx context.Context, export string, retire uint64) (*Client, Info, error) {
	err := n.step(ctx, func() error {
		if err := n.c.ask(optFailover, binary.BigEndian.AppendUint64(nil, retire)); err != nil {
			return err
		}
		return n.ask(optGo, export)
	})
	if err != nil {
		return nil, Info{}, err
	}
	go n.c.receive()
	return n.c, n.c.info, nil
}

func (n *Negotiator) ask(opt option, export string, wanted ...infoType) error {
	err := n.c.askAbout(opt, export, wanted...)
	if err == nil && n.c.info.Route == nil {
		return ErrNoFailover
	}
	return err
}

// Close ends a negotiation. It may be called concurrently, and does not block.
func (n *Negotiator) Close() { n.c.raw.Close() }

// step runs an exchange until ctx ends.
func (n *Negotiator) step(ctx context.Context, exchange func() error) error {
	stop := context.AfterFunc(ctx, n.Close)
	err := exchange()
	if !stop() {
		err = errors.New("no response")
	}
	if err == nil {
		return nil
	}
	n.Close()
	kind := store.KindUnavailable
	if r, ok := errors.AsType[*rejection](err); ok {
		switch err = errors.New(r.text); r.code {
		case repErrTLSReqd:
			err = ErrTLSRequired
		case repErrUnsup:
			err = ErrNoFailover
		case repErrUnknown:
			kind = store.KindNotFound
		case repErrPolicy:
			kind = store.KindDenied
		}
	}
	return &dialError{n.address, kind, err}
}

// dialError has a kind without printing it, because a server's text starts with one.
type dialError struct {
	address string
	kind    store.ErrKind
	err     error
}

func (e *dialError) Error() string   { return e.address + ": " + e.err.Error() }
func (e *dialError) Unwrap() []error { return []error{&store.Error{Kind: e.kind}, e.err} }

// TrimDurably is [Client.Trim] with FUA.
func (c *Client) TrimDurably(off int64, n int) error {
	return c.do(cmdTrim, cmdFlagFUA, off, n, nil, nil)
}

// ZeroDurably is [Client.Zero] with FUA.
func (c *Client) ZeroDurably(off int64, n int) error {
	return c.do(cmdWriteZeroes, cmdFlagFUA, off, n, nil, nil)
}

// Lost is closed when the connection has ended and all requests have their results.
func (c *Client) Lost() <-chan struct{} { return c.lost }

// Abort resets the connection without blocking, and discards what was not sent yet.
func (c *Client) Abort() {
	if tcp, ok := c.raw.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // fails only if it is closed
	}
	c.raw.Close()
}
