package meta

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// handled is a fabric whose calls all go to one handler.
type handled struct {
	fabric.Fabric
	handler fabric.Handler
}

func (h handled) Call(ctx context.Context, _ placement.NodeID, _ fabric.Method, req *fabric.Message) (*fabric.Message, error) {
	return h.handler(ctx, fabric.Peer{}, req)
}

func TestCommandsOfABatchShareAnEntryButNotTheirOutcome(t *testing.T) {
	b := newBench(t)
	var in pb.MetaDoBatch
	for i, run := range []*pb.MetaRun{
		b.command(opPin, "c", []byte("one")),
		b.command(opUnpin, "d", []byte("fails")),
		{Ns: uint64(store.MakeNS(store.KindFile, 1))}, // of no machine
		b.command(opPin, "e", []byte("two")),
	} {
		request, err := doRequest(benchGroup, raftgroup.Command{Client: 2, Seq: uint64(1 + i), Low: 1}, &pb.MetaCommand{Cmd: &pb.MetaCommand_Run{Run: run}})
		require.NoError(t, err)
		in.Requests = append(in.Requests, request)
	}
	for range 2 { // a stream may repeat it
		before := b.g.Stats().Applied
		out, err := b.srv.doBatch(t.Context(), fabric.Peer{}, &in)
		require.NoError(t, err)
		require.Len(t, out.Results, 4)
		require.Equal(t, "one", string(out.Results[0].Reply))
		require.Equal(t, store.KindPrecondition, store.DecodeError(out.Results[1].Error).Kind)
		require.Equal(t, store.KindInvalid, store.DecodeError(out.Results[2].Error).Kind)
		require.Equal(t, "two", string(out.Results[3].Reply))
		require.Equal(t, before+1, b.g.Stats().Applied)
	}
}

// echo returns a batcher whose peer answers each request with itself after a second, and the sizes of the batches it got.
func echo(t *testing.T) (*batcher, chan int) {
	sizes := make(chan int, 10)
	return newBatcher(handled{handler: func(ctx context.Context, _ fabric.Peer, req *fabric.Message) (*fabric.Message, error) {
		var in pb.MetaDoBatch
		assert.NoError(t, proto.Unmarshal(req.Head, &in))
		sizes <- len(in.Requests)
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			close(sizes)
			return nil, ctx.Err()
		}
		var out pb.MetaDoBatchReply
		for _, r := range in.Requests {
			out.Results = append(out.Results, &pb.MetaDoResult{Reply: r})
		}
		head, err := proto.Marshal(&out)
		return &fabric.Message{Head: head}, err
	}}), sizes
}

func TestBatchWaitsOnlyBrieflyForItsCompany(t *testing.T) {
	for company, wait := range map[int]time.Duration{3: 0, 4: batchWait} {
		synctest.Test(t, func(t *testing.T) {
			s, sizes := echo(t)
			began := time.Now()
			var callers sync.WaitGroup
			for _, request := range []string{"a", "b", "c"} {
				callers.Go(func() {
					reply, err := s.do(t.Context(), batchKey{}, company, []byte(request))
					assert.NoError(t, err)
					assert.Equal(t, request, string(reply))
				})
			}
			callers.Wait()
			require.Equal(t, 3, <-sizes)
			require.Equal(t, time.Second+wait, time.Since(began))
			require.Empty(t, s.open)
		})
	}
}

func TestBatchIsCanceledOnlyByItsLastCaller(t *testing.T) {
	for _, patience := range []time.Duration{time.Minute, 200 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			s, sizes := echo(t)
			send := func(timeout time.Duration) error {
				ctx, cancel := context.WithTimeout(t.Context(), timeout)
				defer cancel()
				_, err := s.do(ctx, batchKey{}, 2, []byte("request"))
				return err
			}
			go func() { assert.Equal(t, store.KindTimeout, store.KindOf(send(100*time.Millisecond))) }()
			synctest.Wait()
			err := send(patience)
			require.Equal(t, 2, <-sizes)
			if patience > time.Second {
				require.NoError(t, err)
				return
			}
			require.Equal(t, store.KindTimeout, store.KindOf(err))
			_, running := <-sizes
			require.False(t, running)
		})
	}
}
