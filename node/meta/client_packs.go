package meta

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// BlobStatuses returns, linearizably, the status of each of at most 1,000 small blobs. It takes one call for each
// range that they are in. Blobs that lost their reference when they were old look pending: see [Client.Settle].
func (c *Client) BlobStatuses(ctx context.Context, blobs []store.Owned) ([]*pb.BlobStatus, error) {
	return c.statuses(ctx, blobs, func(q *pb.MetaBlobStatuses) ([]byte, error) {
		query, err := proto.Marshal(q)
		if err != nil {
			return nil, err
		}
		return c.routed(ctx, store.NS(q.Ns), q.Keys[0].Key, func(ctx context.Context, r *pb.RangeRow, to placement.NodeID) ([]byte, error) {
			return rpc.MetaBlobStatuses.Call(ctx, c.fabric, to, &pb.MetaAskRequest{Group: r.Group, Range: r.Id, Gen: r.Gen, Ns: q.Ns, Key: q.Keys[0].Key, Query: query})
		})
	})
}

// Settle is [Client.BlobStatuses] by entries of the log. What it calls pending can still get a reference.
func (c *Client) Settle(ctx context.Context, blobs []store.Owned) ([]*pb.BlobStatus, error) {
	return c.statuses(ctx, blobs, func(q *pb.MetaBlobStatuses) ([]byte, error) {
		return c.named(ctx, store.NS(q.Ns), q.Keys[0].Key, func(ctx context.Context, r *pb.RangeRow, to placement.NodeID, name raftgroup.Command) ([]byte, error) {
			return c.send(ctx, to, r.Group, name, &pb.MetaCommand{Cmd: &pb.MetaCommand_Settle{Settle: q}})
		})
	})
}

// statuses asks until every blob has an answer. A group answers for the range of the first key.
func (c *Client) statuses(ctx context.Context, blobs []store.Owned, ask func(*pb.MetaBlobStatuses) ([]byte, error)) ([]*pb.BlobStatus, error) {
	all := make([]*pb.BlobStatus, len(blobs))
	for first := 0; first < len(blobs) && ctx.Err() == nil; first++ {
		if all[first] != nil {
			continue
		}
		q, places := statusQuery(blobs, all, first)
		raw, err := ask(q)
		if isAbsent(err) {
			state := pb.BlobStatus_PENDING
			if isDeleted(err) {
				state = pb.BlobStatus_DEAD
			}
			for _, i := range slices.Concat(places...) {
				all[i] = &pb.BlobStatus{State: state}
			}
			continue
		} else if err != nil {
			return nil, err
		}
		var reply pb.MetaBlobStatusesReply
		if proto.Unmarshal(raw, &reply) != nil || len(reply.Keys) != len(places) || len(reply.Keys[0].Statuses) == 0 {
			return nil, store.Errorf(store.KindInternal, "ask for blobs", "the reply is malformed")
		}
		for k, of := range reply.Keys {
			for j := range min(len(of.Statuses), len(places[k])) {
				all[places[k][j]] = of.Statuses[j]
			}
		}
	}
	return all, ctx.Err()
}

// statusQuery asks for the open blobs of the first one's namespace. places are their indexes, by key.
func statusQuery(blobs []store.Owned, known []*pb.BlobStatus, first int) (q *pb.MetaBlobStatuses, places [][]int) {
	q = &pb.MetaBlobStatuses{Ns: uint64(blobs[first].NS)}
	keys := map[string]int{}
	for i := first; i < len(blobs); i++ {
		b := &blobs[i]
		if known[i] != nil || b.NS != blobs[first].NS {
			continue
		}
		k, ok := keys[string(b.Key)]
		if !ok {
			k, keys[string(b.Key)] = len(places), len(places)
			q.Keys = append(q.Keys, &pb.KeyBlobs{Key: b.Key})
			places = append(places, nil)
		}
		q.Keys[k].Blobs, places[k] = append(q.Keys[k].Blobs, b.Blob[:]...), append(places[k], i)
	}
	return q, places
}

// Retire puts a pack into a delete queue. Each of its members must have been found dead or retained.
func (c *Client) Retire(ctx context.Context, pack store.BlobID) error {
	groups := slices.DeleteFunc(c.root.View().Groups(), func(g *pb.GroupRow) bool { return g.Id == uint32(root.Group) })
	if len(groups) == 0 {
		return store.Errorf(store.KindUnavailable, "retire pack", "the map has no metadata group")
	}
	group := groups[(pack.PG()+pack.Created())%uint32(len(groups))].Id
	return c.toGroup(ctx, group, &pb.MetaCommand{Cmd: &pb.MetaCommand_Retire{Retire: &pb.MetaRetire{Pack: pack[:]}}})
}

// Repacking returns rows whose commands have the blobs that they let go of retained for a day.
func (c *Client) Repacking() store.Rows { return repacking{c} }

type repacking struct{ *Client }

// Do implements [store.Rows].
func (r repacking) Do(ctx context.Context, ns store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	run := newRun(ns, key, cmd, placed)
	run.Retain = true
	return r.do(ctx, run, 0)
}

// usedPack is [Client.Used] for a pack: a row refers to one of its members.
func (c *Client) usedPack(ctx context.Context, directory []byte, pack store.BlobID) (bool, error) {
	members, err := store.Members(pack, directory)
	if err != nil {
		return false, err
	}
	all, err := c.BlobStatuses(ctx, members)
	return slices.ContainsFunc(all, func(f *pb.BlobStatus) bool {
		return f.GetState() == pb.BlobStatus_MOVABLE || f.GetState() == pb.BlobStatus_PINNED
	}), err
}

// resolvePack is [Client.resolve] for a pack: it is dead if all its members are.
func (c *Client) resolvePack(ctx context.Context, r *pb.MetaResolve) (dead, used bool, err error) {
	dead = true
	used, err = anyMember(store.BlobID(r.Blob), r.Key, func(m store.Owned) (bool, error) {
		isDead, isUsed, err := c.resolve(ctx, &pb.MetaResolve{Ns: uint64(m.NS), Key: m.Key, Blob: m.Blob[:], Owing: r.Owing})
		dead = dead && isDead
		return isUsed, err
	})
	return dead && err == nil, used, err
}

// anyMember reports whether f holds for a member of a pack.
func anyMember(pack store.BlobID, directory []byte, f func(store.Owned) (bool, error)) (bool, error) {
	members, err := store.Members(pack, directory)
	for _, m := range members {
		if yes, err := f(m); yes || err != nil {
			return yes, err
		}
	}
	return false, err
}
