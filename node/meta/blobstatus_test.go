package meta

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

func (b *bench) settle(key string, blob store.BlobID) pb.BlobStatus_State {
	raw, err := b.do(&pb.MetaCommand{Cmd: &pb.MetaCommand_Settle{Settle: &pb.MetaBlobStatuses{
		Ns: uint64(benchNS), Keys: []*pb.KeyBlobs{{Key: []byte(key), Blobs: blob[:]}},
	}}})
	require.NoError(b.t, err)
	var reply pb.MetaBlobStatusesReply
	require.NoError(b.t, proto.Unmarshal(raw, &reply))
	return reply.Keys[0].Statuses[0].State
}

func TestMemberIsDeadOnlyIfNoCommandCanReferToIt(t *testing.T) {
	b := newBench(t)
	pack := b.blob(store.PackSeq(1, store.PackUnit))
	used, late := pack.Member(0), pack.Member(64)
	require.NoError(t, b.refer("k", used, 0))
	require.Equal(t, pb.BlobStatus_PINNED, b.settle("k", used))
	require.NoError(t, b.run(opUnref, "k", nil))
	require.Equal(t, pb.BlobStatus_DEAD, b.settle("k", used))

	b.advance(11 * time.Hour)
	require.Equal(t, pb.BlobStatus_PENDING, b.settle("l", late))
	b.advance(time.Hour)
	require.Equal(t, pb.BlobStatus_DEAD, b.settle("l", late))
	require.Equal(t, store.KindTooOld, store.KindOf(b.refer("l", late, 0)))
}

func TestDebtOfAPackOutlivesAMember(t *testing.T) {
	b := newBench(t)
	pack := b.blob(store.PackSeq(1, store.PackUnit))
	require.NoError(t, b.refer("k", pack.Member(0), 0b01))
	require.NoError(t, b.refer("l", pack.Member(64), 0b10))
	require.NoError(t, b.run(opUnref, "k", nil))
	require.Equal(t, []Debt{{pack, 0b11}}, b.debts())
}

// The newest backups refer to where the bytes were.
func TestRepackedBlobsAreRetainedForADay(t *testing.T) {
	b := newBench(t)
	pack := b.blob(store.PackSeq(1, store.PackUnit))
	blobs := map[string]store.BlobID{"c": b.blob(1), "m": pack.Member(0)} // copies, and a member
	for key, blob := range blobs {
		require.NoError(t, b.refer(key, blob, 0))
	}
	b.advance(48 * time.Hour)
	for key := range blobs {
		run := b.command(opUnref, key, nil)
		run.Retain = true
		require.NoError(t, b.runAt(run))
	}
	b.advance(24 * time.Hour)
	dead, _ := b.resolve("c", blobs["c"])
	require.False(t, dead)
	require.Equal(t, pb.BlobStatus_RETAINED, b.settle("l", pack.Member(64)))
	for _, d := range b.queued() {
		require.Greater(t, int64(d.Due), store.Time(b.now.Load()).CreatedSeconds())
	}
	b.advance(6 * time.Hour)
	dead, _ = b.resolve("c", blobs["c"])
	require.True(t, dead)
	require.Equal(t, pb.BlobStatus_DEAD, b.settle("m", blobs["m"]))
}
