package fabric

import (
	"errors"
	"fmt"
	"strings"
	"syscall"

	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// unreachable is the error of a call that was certainly not executed.
func unreachable(to placement.NodeID, why string) error {
	e := &store.Error{
		Op: "call", Kind: store.KindUnavailable, Resource: fmt.Sprintf("node %d", to),
		Err: errors.New(why),
	}
	if strings.Contains(why, refused) { // gRPC gives the cause as text only
		e.Reason = store.ReasonRefused
	}
	return e
}

// refused is how the operating system says that nobody listens at an address.
var refused = syscall.ECONNREFUSED.Error()

// callEnded is the error of a call whose outcome is unknown.
func callEnded(to placement.NodeID, err error) error {
	return &store.Error{
		Op: "call", Kind: store.KindOf(err), Resource: fmt.Sprintf("node %d", to), Err: err,
	}
}

// NotServed reports whether a call reached a node that lacks its method.
func NotServed(err error) bool {
	return store.Is(err, store.KindUnavailable) && strings.Contains(err.Error(), "is not served there")
}

// noHandler is the error of a call that a node does not serve, mostly because it
// is still starting: it was certainly not executed, and another node, or this
// one a little later, may.
func noHandler(to placement.NodeID, m Method) error {
	return &store.Error{
		Op: "call", Kind: store.KindUnavailable, Resource: fmt.Sprintf("node %d", to),
		Err:  fmt.Errorf("method %#x is not served there", uint16(m)),
		Hint: "the node is starting, or runs an older version",
	}
}
