package journal

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/journal/holder"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/rpc"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/storetest"
)

func TestConformance(t *testing.T) {
	for name, remote := range map[string]bool{"inproc": false, "grpc": true} {
		t.Run(name, func(t *testing.T) {
			arena.CheckLeaks(t)
			storetest.RunJournals(t, func(t testing.TB) store.Journals { return journals(t, remote) })
		})
	}
}

// place asks for one segment again and again and returns the holders that came up,
// by their place.
func place(t *testing.T, c *Client) (seen [3]map[uint32]bool) {
	for i := range seen {
		seen[i] = map[uint32]bool{}
	}
	all, err := c.Place(200)
	require.NoError(t, err)
	for _, holders := range all {
		for i, h := range holders {
			seen[i][h] = true
		}
	}
	return seen
}

func keys(ids ...uint32) map[uint32]bool {
	m := map[uint32]bool{}
	for _, id := range ids {
		m[id] = true
	}
	return m
}

func TestPlace(t *testing.T) {
	c := newCell()
	c.add("a", 1, 11, 12)
	c.add("a", 2, 21)
	c.add("b", 3, 31)
	c.add("b", 4, 41)
	c.add("c", 5, 51)
	c.publish(t)
	client := NewClient(fabrics(t, 1, false)[0], c.view, c.live)
	far := func() map[uint32]bool {
		seen := place(t, client)
		for id := range seen[2] {
			seen[1][id] = true
		}
		return seen[1]
	}

	require.Equal(t, keys(21), place(t, client)[0], "the owner is no replica if its zone has another node")
	require.Equal(t, []uint32{11, 12}, client.Unsuitable())
	require.Equal(t, keys(31, 41, 51), far(), "then one in each other zone")
	for _, holders := range must(client.Place(50)) {
		require.Len(t, holders, 3)
		require.NotEqual(t, slices.Contains(holders, 31), slices.Contains(holders, 41))
	}

	c.node[2].State = uint32(root.Down)
	c.publish(t)
	require.Equal(t, keys(11, 12), place(t, client)[0], "three zones matter more")
	require.Empty(t, client.Unsuitable())

	c.node[2].State = uint32(root.Up)
	c.disk[11].Journal.Full, c.disk[12].Journal = true, nil
	c.disk[31].Health = 2
	c.publish(t)
	require.Equal(t, keys(21), place(t, client)[0])
	require.Equal(t, keys(41, 51), far())

	c.node[5].State = uint32(root.Suspect)
	c.publish(t)
	require.Equal(t, [3]map[uint32]bool{keys(21), keys(41), {}}, place(t, client), "two zones: a holder in each")

	c.node[4].State = uint32(root.Down)
	c.disk[12].Journal = &pb.JournalBeat{}
	c.publish(t)
	require.Equal(t, [3]map[uint32]bool{keys(12), keys(21), {}}, place(t, client), "one zone: on different nodes")

	c.node[2].State = uint32(root.Down)
	c.disk[11].Journal.Full = false
	c.publish(t)
	require.Equal(t, [3]map[uint32]bool{keys(11, 12), keys(11, 12), {}}, place(t, client), "one node: on different disks")

	c.disk[11].Journal.Full, c.disk[12].Journal.Full = true, true
	c.publish(t)
	_, err := client.Place(1)
	require.Equal(t, store.KindNoSpace, store.KindOf(err))
	c.node[1].State = uint32(root.Down)
	c.publish(t)
	_, err = client.Place(1)
	require.Equal(t, store.KindUnavailable, store.KindOf(err))
	require.Equal(t, []uint32{11, 12, 21, 31, 41, 51}, client.Holders(), "also those that do not answer")
}

func TestPlaceAvoidsHungDisks(t *testing.T) {
	c := newCell()
	c.add("a", 1, 11)
	c.add("b", 2, 21, 22)
	c.add("c", 3, 31)
	client := NewClient(fabrics(t, 1, false)[0], c.view, c.live)
	c.disk[21].Hung, c.disk[31].Hung = true, true
	c.publish(t)
	require.Equal(t, [3]map[uint32]bool{keys(11), keys(22), {}}, place(t, client))
	require.Equal(t, []uint32{21, 31}, client.Unsuitable())

	c.disk[22].Hung = true
	c.publish(t)
	require.Len(t, must(client.Place(1))[0], 3, "one node must not acknowledge writes alone")
	require.Empty(t, client.Unsuitable())
}

func must(all [][]uint32, err error) [][]uint32 {
	if err != nil {
		panic(err)
	}
	return all
}

// A journal is not begun on one node alone while others have yet to report.
func TestPlaceWaitsForReports(t *testing.T) {
	c := newCell()
	c.add("a", 1, 1)
	c.add("b", 2, 21)
	beat := c.disk[21]
	delete(c.disk, 21)
	c.node[2].SinceMs = time.Now().UnixMilli()
	c.publish(t)
	client := NewClient(fabrics(t, 1, false)[0], c.view, c.live)
	_, err := client.Place(1)
	require.Equal(t, store.KindUnavailable, store.KindOf(err))

	c.node[2].SinceMs -= 2 * reportTime.Milliseconds()
	c.publish(t)
	require.Equal(t, [3]map[uint32]bool{keys(1), {}, {}}, place(t, client), "it has no disk that works")
	c.disk[21] = beat
	c.publish(t)
	require.Equal(t, [3]map[uint32]bool{keys(1), keys(21), {}}, place(t, client))
}

func TestPlaceKeepsThreeHoldersUnderANewLeader(t *testing.T) {
	c := newCell()
	c.add("a", 1, 11)
	c.add("b", 2, 21)
	c.add("c", 3, 31)
	c.publish(t)
	c.live.Set(&pb.HeartbeatReply{BeganMs: time.Now().UnixMilli()}, time.Now())
	client := NewClient(fabrics(t, 1, false)[0], c.view, c.live)
	require.ElementsMatch(t, []uint32{11, 21, 31}, must(client.Place(1))[0])
}

// The less a holder has, the more it gets.
func TestPlaceSpreadsTheLoad(t *testing.T) {
	c := newCell()
	c.add("a", 1, 1)
	c.add("b", 2, 21, 22, 23)
	c.disk[21].Journal.Live = 99 * segmentBytes
	c.publish(t)
	client := NewClient(fabrics(t, 1, false)[0], c.view, c.live)
	count := map[uint32]int{}
	for _, holders := range must(client.Place(3000)) {
		count[holders[1]]++
	}
	require.Less(t, count[21], 300)
	require.Greater(t, count[22], 1000)
	require.Greater(t, count[23], 1000)
}

func syncErr(c *Client, holder uint32) error {
	_, err := c.Sync(bg, holder)
	return err
}

// A holder that did not answer is not proposed again at once, though the cluster
// still takes it for alive.
func TestPlaceAvoidsWhoDidNotAnswer(t *testing.T) {
	c := newCell()
	c.add("a", 1, 1)
	c.add("b", 2, 21, 22)
	c.add("b", 3, 31)
	c.publish(t)
	client := NewClient(fabrics(t, 1, false)[0], c.view, c.live)
	require.Equal(t, store.KindUnavailable, store.KindOf(syncErr(client, 21)))
	require.Equal(t, keys(31), place(t, client)[1], "nor are the others of its node")
	require.Equal(t, store.KindUnavailable, store.KindOf(syncErr(client, 31)))
	require.Equal(t, keys(21, 22, 31), place(t, client)[1], "but no node is to have a journal for itself")
	require.Equal(t, store.KindUnavailable, store.KindOf(syncErr(client, 1)))
	require.Equal(t, keys(21, 22, 31), place(t, client)[1], "when there is nobody else")
}

// What a holder answers is not believed.
func TestBadRepliesAreRefused(t *testing.T) {
	all := fabrics(t, 2, false)
	c := newCell()
	c.add("a", 2, 1)
	c.publish(t)
	client := NewClient(all[0], c.view, c.live)
	var head proto.Message
	var body []byte
	for m := rpc.JournalAppend.Number; m <= rpc.JournalLogs.Number; m++ {
		all[1].Handle(m, func(context.Context, fabric.Peer, *fabric.Message) (*fabric.Message, error) {
			b, err := proto.Marshal(head)
			return &fabric.Message{Head: b, Body: [][]byte{body}}, err
		})
	}
	l := store.Log{NS: 5, Num: 5}
	for _, bad := range []*pb.FenceJournalReply{
		{Segments: []*pb.HeldSegment{{Number: 1}}},
		{Segments: []*pb.HeldSegment{{Number: 1, Start: 10, Last: 8}}},
		{Segments: []*pb.HeldSegment{{Number: 2, Start: 10, Last: 10}, {Number: 2, Start: 10, Last: 10}}},
	} {
		head = bad
		_, err := client.Fence(bg, 1, l, 1)
		require.Equal(t, store.KindInternal, store.KindOf(err), "%v", bad)
	}
	for _, bad := range []*pb.ListJournalsReply{
		{Ns: []uint64{6}}, {Ns: []uint64{5}, Num: []uint32{5}}, {Ns: []uint64{7, 6}, Num: []uint32{1, 1}}, {Ns: []uint64{6, 7, 8}, Num: []uint32{1, 1, 1}},
	} {
		head = bad
		_, err := client.Logs(bg, 1, l, 2)
		require.Equal(t, store.KindInternal, store.KindOf(err), "%v", bad)
	}
	b := holder.Encode([]store.Record{{LSN: 1, CRC: 1, Body: []byte("damaged")}})
	head, body = &pb.ReadJournalReply{Count: 1, Table: b.Table}, b.Body[0]
	_, err := client.Read(bg, 1, l, 1, 1, 1)
	require.Equal(t, store.KindCorrupt, store.KindOf(err))
}
