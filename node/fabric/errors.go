package fabric

import (
	"errors"
	"fmt"
	"strings"
	"syscall"

	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// noReply is the cause of a call that its target did not answer.
type noReply struct {
	error
	to placement.NodeID
}

func (e noReply) Unwrap() error { return e.error }

// Failed returns the error of a call that its target did not answer.
func Failed(to placement.NodeID, kind store.ErrKind, cause error) *store.Error {
	return &store.Error{Op: "call", Kind: kind, Resource: fmt.Sprintf("node %d", to), Err: noReply{cause, to}}
}

// SilentNode returns the node that did not answer a call of this process, if that caused err, or 0.
func SilentNode(err error) placement.NodeID {
	cause, _ := errors.AsType[noReply](err)
	return cause.to
}

// Unreachable is the error of a call that was certainly not executed.
func Unreachable(to placement.NodeID, why string) error {
	e := Failed(to, store.KindUnavailable, errors.New(why))
	if strings.Contains(why, refused) { // gRPC gives the cause as text only
		e.Reason = store.ReasonRefused
	}
	return e
}

// refused is how the operating system says that nobody listens at an address.
var refused = syscall.ECONNREFUSED.Error()

// callEnded is the error of a call whose outcome is unknown.
func callEnded(to placement.NodeID, err error) error {
	return Failed(to, store.KindOf(err), err)
}

// NotServed reports whether a call reached a node that lacks its method.
func NotServed(err error) bool {
	return store.Is(err, store.KindUnavailable) && strings.Contains(err.Error(), "is not served there")
}

// NoHandler is the error of a call that a node does not serve, mostly because it
// is still starting: it was certainly not executed, and another node, or this
// one a little later, may.
func NoHandler(to placement.NodeID, m Method) error {
	return &store.Error{
		Op: "call", Kind: store.KindUnavailable, Resource: fmt.Sprintf("node %d", to),
		Err:  fmt.Errorf("method %#x is not served there", uint16(m)),
		Hint: "the node is starting, or runs an older version",
	}
}
