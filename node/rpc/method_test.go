package rpc

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// recorder keeps the last request, and answers with a fixed frame.
type recorder struct {
	fabric.Fabric
	head []byte
	body [][]byte

	method  fabric.Method
	request *fabric.Message
	freed   int
}

func (r *recorder) Call(_ context.Context, _ placement.NodeID, m fabric.Method, request *fabric.Message) (*fabric.Message, error) {
	r.method = m
	r.request = request
	return &fabric.Message{Head: r.head, Body: r.body, OnFree: func() { r.freed++ }}, nil
}

func TestFramesOfEachLayout(t *testing.T) {
	f := &recorder{}
	data := []byte("data")
	_, err := DataWrite.Call(t.Context(), f, 1, Bulk[*pb.WriteShardRequest]{Head: &pb.WriteShardRequest{Disk: 7}, Body: [][]byte{data}})
	require.NoError(t, err)
	require.EqualValues(t, 0x0401, f.method)
	require.Equal(t, &fabric.Message{Head: []byte{8, 7}, Body: [][]byte{data}, PlainStream: true}, f.request)
	require.Same(t, &data[0], &f.request.Body[0][0])

	_, err = MetaDo.Call(t.Context(), f, 1, data)
	require.NoError(t, err)
	require.Same(t, &data[0], &f.request.Head[0])

	_, err = RootPing.Call(t.Context(), f, 1, nil)
	require.NoError(t, err)
	require.Equal(t, &fabric.Message{}, f.request)

	f.body = [][]byte{[]byte("{"), []byte("}")}
	reply, err := InspectLoad.Call(t.Context(), f, 1, data)
	require.NoError(t, err)
	require.Equal(t, &fabric.Message{Body: [][]byte{data}}, f.request)
	require.Equal(t, "{}", string(reply))
	require.Equal(t, 4, f.freed)
}

func TestBulkReplyIsLentUntilReleased(t *testing.T) {
	f := fabric.NewNetwork().Join(1)
	defer f.Close()
	data := []byte("data")
	freed := 0
	DataRead.Handle(f, func(_ context.Context, _ fabric.Peer, r *pb.ReadShardRequest) (Bulk[*pb.ReadShardReply], error) {
		return Bulk[*pb.ReadShardReply]{Head: &pb.ReadShardReply{Crc: r.Disk}, Body: [][]byte{data}, Free: func() { freed++ }}, nil
	})
	reply, err := DataRead.Call(t.Context(), f, 1, &pb.ReadShardRequest{Disk: 7})
	require.NoError(t, err)
	require.EqualValues(t, 7, reply.Head.Crc)
	require.Same(t, &data[0], &reply.Body[0][0])
	require.Zero(t, freed)
	reply.Release()
	reply.Release()
	require.Equal(t, 1, freed)
}

func TestMalformedFrames(t *testing.T) {
	f := &recorder{head: []byte{0xff}}
	_, err := DataRead.Call(t.Context(), f, 1, &pb.ReadShardRequest{})
	require.Equal(t, store.KindInternal, store.KindOf(err))
	require.Equal(t, 1, f.freed)

	_, err = DataRead.handler(nil)(t.Context(), fabric.Peer{}, &fabric.Message{Head: f.head})
	require.Equal(t, store.KindInvalid, store.KindOf(err))
}
