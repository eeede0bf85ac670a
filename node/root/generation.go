package root

import (
	"cmp"
	"encoding/binary"

	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// A recovery moves the epoch to its generation's number times 2^epochBits. That is above the epoch
// of every view, whatever lost entries the view has seen.
const epochBits = 40

// Numbers that follow the highest one in use begin at a multiple of these in each generation.
const (
	groupsPerEra = 1 << 12
	pgsPerEra    = 1 << 22
)

// NextPG returns the number of the first new placement group after last. Blobs may name the
// numbers that an earlier generation handed out and lost.
func NextPG(cluster *pb.ClusterRow, last placement.PGID) placement.PGID {
	return max(last+1, placement.PGID(cluster.GetEra())*pgsPerEra)
}

// nextGroup is [NextPG] for metadata groups, whose replicas outlive their rows.
func nextGroup(cluster *pb.ClusterRow, last uint32) uint32 {
	return max(last+1, cluster.GetEra()*groupsPerEra)
}

// GenerationCommand returns the command that begins a generation in the root group. newer may be nil.
// Applying it again changes nothing.
func GenerationCommand(e store.Era, newer *pb.MapChanges) []byte {
	begin := &pb.BeginGeneration{Era: uint32(e), Release: version.Release, Newer: newer}
	return EncodeRow(&pb.RootCommand{Cmd: &pb.RootCommand_BeginGeneration{BeginGeneration: begin}})
}

// beginGeneration is to a recovery what [Restoration.Row] is to a restore. The nodes go on
// running, so it also moves the numbers that they keep in memory.
func (ch *change) beginGeneration(b *pb.BeginGeneration) error {
	var cluster pb.ClusterRow
	if _, err := ch.get(keyCluster, &cluster); err != nil || cluster.Era >= b.Era {
		return err
	}
	epoch, err := ch.epoch()
	if err != nil {
		return err
	}
	era := store.Era(b.Era)
	renumber := func(key, value []byte) error {
		value, err := renumberRow(era, b.Release, key, value)
		ch.tx.Put(key, value)
		return err
	}
	for _, col := range []byte{colCluster, colCounters, colPlan, colPG, colName} {
		if err := ch.scanRows(col, renumber); err != nil {
			return err
		}
	}
	if b.Newer.GetEpoch() > epoch {
		for _, r := range b.Newer.Rows {
			if r.Deleted {
				ch.tx.Delete(r.Key)
			} else if err := renumber(r.Key, r.Value); err != nil {
				return err
			}
		}
	}
	ch.tx.Put(keyEpoch, binary.BigEndian.AppendUint64(nil, max(epoch, uint64(era)<<epochBits)))
	ch.wrote = true
	return nil
}

// renumberRow returns what a row is in a new generation.
func renumberRow(e store.Era, release string, key, value []byte) ([]byte, error) {
	switch key[0] {
	case colCluster:
		return editRow(value, &pb.ClusterRow{}, func(c *pb.ClusterRow) error {
			c.Era, c.CollectionHeld = uint32(e), true
			if c.FeatureLevel < uint32(version.V4) {
				c.FeatureLevel, c.Release = uint32(version.V4), release
			}
			return nil
		})
	case colCounters:
		return editRow(value, &pb.CountersRow{}, func(c *pb.CountersRow) error {
			store.Skip(e, &c.Node)
			store.Skip(e, &c.Disk)
			store.Skip(e, &c.Writer)
			store.Skip(e, &c.Range)
			store.Skip(e, &c.Name)
			store.Skip(e, &c.Floor)
			return nil
		})
	case colPlan:
		return editRow(value, &pb.PlanRow{}, func(p *pb.PlanRow) error {
			store.Skip(e, &p.Number)
			return nil
		})
	case colName:
		return editRow(value, &pb.NameRow{}, func(n *pb.NameRow) error {
			// The metrics token is derived from its gen, which moves when it is next rotated.
			if store.NameKind(n.Kind) != store.NameMetricsToken {
				store.Skip(e, &n.Gen)
			}
			return nil
		})
	case colPG:
		pg, err := placement.DecodePG(placement.PGID(be32(key[1:])), value)
		if err != nil {
			return nil, err
		}
		store.Skip(e, &pg.Gen)
		return placement.AppendPG(nil, &pg), nil
	}
	return value, nil
}

// nextGen returns the gen that follows one of a name or a range directory.
func (ch *change) nextGen(gen uint64) (uint64, error) {
	var c pb.CountersRow
	_, err := ch.get(keyCounters, &c)
	return max(gen, c.Floor) + 1, err
}

// skippedNode reports whether a node number has no row although a recovery has moved the counter
// past it. The node joined in the lost entries, and keeps its number.
func (ch *change) skippedNode(id uint32) (bool, error) {
	var c pb.CountersRow
	if _, err := ch.get(keyCounters, &c); err != nil || c.Floor == 0 || id == 0 || id > c.Node {
		return false, err
	}
	taken, err := ch.get(keyU32(colNode, id), &pb.NodeRow{})
	return !taken, err
}

// provenDeleted reports whether the log proves that a namespace without ranges is gone for good.
// Only a committed deletion removes the ranges of a number that the counter has issued. The numbers
// that a generation skipped were never deleted; the committed acceptance gives them up.
func provenDeleted(rows raftgroup.Rows, ns store.NS) (bool, error) {
	var cluster pb.ClusterRow
	var counters pb.CountersRow
	_, clusterErr := getRow(rows, keyCluster, &cluster)
	_, countersErr := getRow(rows, keyCounters, &counters)
	if err := cmp.Or(clusterErr, countersErr); err != nil {
		return false, err
	}
	return ns.ID() <= counters.Name && !cluster.CollectionHeld, nil
}
