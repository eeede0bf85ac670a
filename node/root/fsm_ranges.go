package root

import (
	"bytes"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/cairn-storage/cairn/node/raftgroup"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	// MaxSplitKey is the longest key at which a range can begin.
	MaxSplitKey = 1024
	// maxGroupRanges bounds the ranges of one namespace in one group, which hears of them all in
	// one command.
	maxGroupRanges = 256
)

// ReasonChanged marks the rejection of a change whose range is no longer as its sender saw it.
const ReasonChanged = "range-changed"

// readDirectory returns all ranges of a namespace, in order.
func readDirectory(rows raftgroup.Rows, ns store.NS) (all []*pb.RangeRow, err error) {
	it, err := rows.Iter(keyRange(ns, nil), keyRange(ns+1, nil))
	if err != nil {
		return nil, err
	}
	defer it.Close()
	for it.Next() {
		r := &pb.RangeRow{}
		if err := decodeRow(it.Value(), r); err != nil {
			return nil, err
		}
		all = append(all, r)
	}
	return all, it.Close()
}

// directoryVersion grows with every change of a namespace's ranges.
func directoryVersion(all []*pb.RangeRow) (version uint64) {
	for _, r := range all {
		version = max(version, r.Gen)
	}
	return version
}

// Concerns reports whether a group owns a range or is to receive it.
func Concerns(r *pb.RangeRow, group uint32) bool { return r.Group == group || r.To == group }

func rejectChange(kind store.ErrKind, hint, format string, args ...any) error {
	return &store.Error{Op: "change range", Kind: kind, Err: fmt.Errorf(format, args...), Hint: hint}
}

var errRangeChanged = &store.Error{
	Op: "change range", Kind: store.KindConflict, Reason: ReasonChanged, Hint: "it was changed meanwhile; see `cairn metadata ranges`, and try again",
}

// changeRange is a compare-and-swap on one range. The reply is the range afterwards.
func (ch *change) changeRange(c *pb.ChangeRange) (proto.Message, error) {
	all, err := readDirectory(ch.tx, store.NS(c.Ns))
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(all, func(r *pb.RangeRow) bool { return bytes.Equal(r.Start, c.Start) && r.Gen == c.Gen })
	if i < 0 {
		return nil, errRangeChanged
	}
	r := all[i]
	r.Gen, err = ch.nextGen(directoryVersion(all))
	if err != nil {
		return nil, err
	}
	switch x := c.Change.(type) {
	case *pb.ChangeRange_Split:
		err = ch.split(all, r, x.Split, c.Manual)
	case *pb.ChangeRange_Merge:
		r, err = ch.merge(all[:i], r)
	case *pb.ChangeRange_Move:
		err = ch.beginMove(all, r, x.Move)
	case *pb.ChangeRange_Commit:
		if r.To == 0 {
			return nil, errRangeChanged
		}
		r.Group, r.To, r.Moved = r.To, 0, true
	case *pb.ChangeRange_Abort:
		r.To = 0
	default:
		err = &store.Error{Op: "change range", Kind: store.KindUnknownFormat, Resource: "a change of a newer version", Hint: "upgrade this node"}
	}
	if err != nil {
		return nil, err
	}
	ch.putRange(r)
	return r, nil
}

func (ch *change) putRange(r *pb.RangeRow) { ch.put(keyRange(store.NS(r.Ns), r.Start), r) }

func (ch *change) split(all []*pb.RangeRow, r *pb.RangeRow, at []byte, manual bool) error {
	switch kind := store.NS(r.Ns).Kind(); {
	case kind != store.KindObject && kind != store.KindFile:
		return rejectChange(store.KindInvalid, "move it as a whole", "only buckets and filesystems can be split")
	case kind == store.KindFile && len(at) != 8:
		return rejectChange(store.KindInvalid, "", "%q is not an inode number", at)
	case len(at) > MaxSplitKey:
		return rejectChange(store.KindTooLarge, "", "a key has at most %d bytes", MaxSplitKey)
	case bytes.Compare(at, r.Start) <= 0 || len(r.End) > 0 && bytes.Compare(at, r.End) >= 0:
		return rejectChange(store.KindInvalid, "", "%q is not inside the range", at)
	case r.To != 0:
		return errMoving
	}
	right := &pb.RangeRow{Ns: r.Ns, Start: at, End: r.End, Group: r.Group, Gen: r.Gen, Moved: r.Moved, Manual: manual}
	r.End = at
	ch.putRange(right)
	return checkRoom(all, r.Group)
}

var errMoving = rejectChange(store.KindConflict, "try again when `cairn metadata ranges` shows that it has arrived", "the range is moving")

// merge removes r, and returns the last range before it with r's keys.
func (ch *change) merge(before []*pb.RangeRow, r *pb.RangeRow) (*pb.RangeRow, error) {
	if len(before) == 0 {
		return nil, rejectChange(store.KindInvalid, "", "no range comes before the first")
	}
	left := before[len(before)-1]
	switch {
	case left.To != 0 || r.To != 0:
		return nil, errMoving
	case left.Group != r.Group:
		return nil, rejectChange(store.KindConflict, "move one to the group of the other first", "the ranges are in groups %d and %d", left.Group, r.Group)
	}
	left.End = r.End
	left.Gen = r.Gen
	left.Moved = left.Moved || r.Moved
	ch.tx.Delete(keyRange(store.NS(r.Ns), r.Start))
	return left, nil
}

func (ch *change) beginMove(all []*pb.RangeRow, r *pb.RangeRow, to uint32) error {
	exists, err := ch.get(keyU32(colGroup, to), &pb.GroupRow{})
	switch {
	case err != nil:
		return err
	case !exists || to == uint32(Group):
		return rejectChange(store.KindNotFound, "`cairn status` lists the groups", "there is no metadata group %d", to)
	case to == r.Group && r.To == 0:
		return rejectChange(store.KindInvalid, "", "the range is in group %d already", to)
	case to == r.To:
		return nil
	case r.To != 0:
		return errMoving
	}
	err = checkRoom(all, to)
	r.To = to
	return err
}

// checkRoom fails if a group cannot take another range of a namespace.
func checkRoom(all []*pb.RangeRow, group uint32) error {
	n := 0
	for _, r := range all {
		if Concerns(r, group) {
			n++
		}
	}
	if n >= maxGroupRanges {
		return rejectChange(store.KindTooLarge, "move or merge some of them", "group %d has %d ranges of this bucket, the most that it can", group, n)
	}
	return nil
}

// replaceRanges sets the whole directory of a namespace.
func (ch *change) replaceRanges(d *pb.RangeDirectory) error {
	old, err := readDirectory(ch.tx, store.NS(d.Ns))
	if err != nil {
		return err
	}
	if len(old) == 0 || directoryVersion(old) != d.Version || directoryVersion(d.Ranges) <= d.Version {
		return errRangeChanged
	}
	for _, r := range old {
		ch.tx.Delete(keyRange(store.NS(d.Ns), r.Start))
	}
	for _, r := range d.Ranges {
		ch.putRange(r)
	}
	return nil
}

func (ch *change) addGroup(g *pb.GroupRow) error {
	exists, err := ch.get(keyU32(colGroup, g.Id), &pb.GroupRow{})
	if err == nil && exists {
		return store.Errorf(store.KindExists, "add metadata group", "there is a group %d", g.Id)
	}
	ch.put(keyU32(colGroup, g.Id), g)
	return err
}
