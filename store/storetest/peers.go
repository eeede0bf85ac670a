package storetest

import (
	"bytes"
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

// StartProcess begins a process on the numbered node, from 0, and ends the one
// that ran there. It registers the process's end with t.Cleanup.
type StartProcess func(t testing.TB, node int) store.Peers

// RunPeers runs the suite of [store.Peers] on that many nodes. Processes of one
// test know those of the others.
func RunPeers(t *testing.T, nodes int, start StartProcess) {
	s := &peersSuite{nodes: nodes, start: start}
	t.Run("calls", s.testCalls)
	t.Run("errors", s.testErrors)
	t.Run("unserved", s.testUnserved)
	t.Run("restart", s.testRestart)
	t.Run("everyone", s.testEveryone)
	t.Run("canceled", s.testCanceled)
}

type peersSuite struct {
	nodes int
	start StartProcess
}

const peerKind = store.KindBlock

// each runs f with a process of each node as the called one; the first one
// calls.
func (s *peersSuite) each(t *testing.T, f func(t *testing.T, from, to store.Peers)) {
	all := make([]store.Peers, s.nodes)
	for i := range all {
		all[i] = s.start(t, i)
	}
	for _, to := range all {
		f(t, all[0], to)
	}
}

func (s *peersSuite) testCalls(t *testing.T) {
	s.each(t, func(t *testing.T, from, to store.Peers) {
		to.Serve(peerKind, func(_ context.Context, caller string, req *store.PeerMessage) (*store.PeerMessage, error) {
			reply := &store.PeerMessage{Head: append([]byte(caller+"|"), req.Head...)}
			if req.Body != nil {
				reply.Body = store.NewBytes([][]byte{{1, 2, 3}, bytes.Join(req.Body.Parts(), nil)}, nil)
			}
			return reply, nil
		})
		for _, n := range []int{0, 1, 1000, 5 << 10, 3 << 20} {
			body := bytes.Repeat([]byte{byte(n), 7}, n)
			parts := [][]byte{body[:n/3], body[n/3:]}
			if n == 0 {
				parts = nil
			}
			reply, err := from.Call(deadline(t), to.Self(), peerKind, []byte("head"), parts...)
			require.NoError(t, err)
			require.Equal(t, from.Self()+"|head", string(reply.Head))
			if n == 0 {
				require.Nil(t, reply.Body)
				continue
			}
			require.True(t, bytes.Equal(append([]byte{1, 2, 3}, body...), bytes.Join(reply.Body.Parts(), nil)), "body of %d bytes", 2*n)
			reply.Release()
			reply.Release()
		}
		reply, err := from.Call(deadline(t), to.Self(), peerKind, make([]byte, 64<<10))
		require.NoError(t, err)
		require.Len(t, reply.Head, len(from.Self())+1+64<<10)
	})
}

func (s *peersSuite) testErrors(t *testing.T) {
	s.each(t, func(t *testing.T, from, to store.Peers) {
		to.Serve(peerKind, func(context.Context, string, *store.PeerMessage) (*store.PeerMessage, error) {
			return nil, &store.Error{Op: "do", Kind: store.KindNoSpace, Reason: "why", Hint: "add a disk", Err: errors.New("cause")}
		})
		_, err := from.Call(deadline(t), to.Self(), peerKind, nil)
		requireKind(t, store.KindNoSpace, err)
		require.Equal(t, "why", store.ReasonOf(err))
		require.ErrorContains(t, err, "add a disk")
	})
}

func (s *peersSuite) testUnserved(t *testing.T) {
	s.each(t, func(t *testing.T, from, to store.Peers) {
		_, err := from.Call(deadline(t), to.Self(), peerKind, nil)
		requireKind(t, store.KindUnavailable, err)
		require.Empty(t, store.ReasonOf(err))
	})
}

// testEveryone wants each name that is for a node to lead to the process that runs
// there, also when it is not the first one.
func (s *peersSuite) testEveryone(t *testing.T) {
	var want []string
	var from store.Peers
	for node := range s.nodes {
		s.start(t, node)
		from = s.start(t, node)
		self := from.Self()
		want = append(want, self)
		from.Serve(peerKind, func(context.Context, string, *store.PeerMessage) (*store.PeerMessage, error) {
			return &store.PeerMessage{Head: []byte(self)}, nil
		})
	}
	var got []string
	for _, name := range from.Everyone() {
		reply, err := from.Call(deadline(t), name, peerKind, nil)
		require.NoError(t, err, name)
		got = append(got, string(reply.Head))
	}
	require.ElementsMatch(t, want, got)
}

// testRestart wants a process that has ended to be known as gone as soon as the
// next one of its node serves, to others and to that one itself.
func (s *peersSuite) testRestart(t *testing.T) {
	last := s.nodes - 1
	names := map[string]bool{}
	before := s.start(t, last).Self()
	for range 3 {
		require.False(t, names[before], "%s was used before", before)
		names[before] = true
		next := s.start(t, last)
		next.Serve(peerKind, func(context.Context, string, *store.PeerMessage) (*store.PeerMessage, error) {
			return &store.PeerMessage{}, nil
		})
		callers := []store.Peers{next}
		if last > 0 {
			callers = append(callers, s.start(t, 0))
		}
		for _, from := range callers {
			_, err := from.Call(deadline(t), before, peerKind, nil)
			requireKind(t, store.KindUnavailable, err)
			require.Equal(t, store.ReasonGone, store.ReasonOf(err))
			_, err = from.Call(deadline(t), next.Self(), peerKind, nil)
			require.NoError(t, err)
		}
		before = next.Self()
	}
}

func (s *peersSuite) testCanceled(t *testing.T) {
	s.each(t, func(t *testing.T, from, to store.Peers) {
		ctx, cancel := context.WithCancel(deadline(t))
		defer cancel()
		to.Serve(peerKind, func(ctx context.Context, _ string, _ *store.PeerMessage) (*store.PeerMessage, error) {
			cancel() // not before: else it may be certain that the call was not executed
			<-ctx.Done()
			return nil, ctx.Err()
		})
		_, err := from.Call(ctx, to.Self(), peerKind, nil, make([]byte, 1<<20))
		require.Error(t, err)
		require.Contains(t, []store.ErrKind{store.KindTimeout, store.KindCanceled}, store.KindOf(err))
	})
}
