package meta

import (
	"cmp"
	"encoding/binary"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/cairn-storage/cairn/node/raftgroup"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// carried are the host's columns that go with every range that moves. Their rows are about blobs and
// do not say whose those are, but each is true in any group. So the target merges them with its own.
var carried = []byte{colDebt, colOwing, colFreed, colRetained, colRewound}

var errMoveEnded = &store.Error{Op: "move range", Kind: store.KindConflict, Hint: "the move was aborted, or begun again"}

// freeze stops the source of a move. It answers with the group time.
func (f *fsm) freeze(tx *raftgroup.Txn, at store.Time, c *pb.MetaFreeze) ([]byte, error) {
	r := f.mirror.of(store.NS(c.Ns)).inMove(c.Move)
	if r == nil || !r.owned() {
		return nil, errMoveEnded
	}
	f.setState(tx, r, frozen)
	return binary.BigEndian.AppendUint64(nil, uint64(at)), nil
}

func (f *fsm) setState(tx *raftgroup.Txn, r *rangeRow, state pb.MetaSpan_State) {
	s, changed := f.mirror.of(r.ns), *r
	changed.state = state
	ranges := slices.Clone(s.ranges)
	ranges[slices.Index(ranges, r)] = &changed
	f.setLayout(tx, r.ns, s.version, ranges)
}

// ingest stores a part of a range at the target of a move.
func (f *fsm) ingest(tx *raftgroup.Txn, at store.Time, c *pb.MetaIngest) error {
	r := f.mirror.of(store.NS(c.Ns)).inMove(c.Move)
	switch {
	case r == nil || r.state != receiving:
		return errMoveEnded
	case at < store.Time(c.FrozenMs): // time must not run backwards for the range
		return store.Errorf(store.KindUnavailable, "move range", "the target's time is behind the source's")
	}
	var pins []pin
	rewound := f.rewound
	for _, row := range c.Rows {
		switch {
		case !r.has(row.Key):
			if err := mergeCarried(tx, row, &rewound); err != nil {
				return err
			}
			continue
		case row.Deleted:
			tx.Delete(row.Key)
		default:
			tx.Put(row.Key, row.Value)
		}
		if p := (pin{key: row.Key}); f.mirror.pins(r.ns, store.Col(row.Key[0])) {
			if !row.Deleted {
				p.value = append([]byte{}, row.Value...)
			}
			pins = append(pins, p)
		}
	}
	for _, x := range c.Replies {
		tx.Remember(raftgroup.Reply{Name: raftgroup.Name{Client: x.Client, Seq: x.Seq}, Low: x.Low, At: store.Time(x.AtMs), Data: x.Reply})
	}
	if err := cmp.Or(forgetFreed(tx, at, len(c.Rows)), forgetRetained(tx, at, len(c.Rows))); err != nil {
		return err
	}
	if rewound != f.rewound {
		f.setRewound(tx, rewound)
	}
	f.mirror.change(r.ns, pins)
	if c.FrozenMs == 0 {
		return nil
	}
	pins, err := f.renumberReceived(tx, at, r)
	if err != nil {
		return err
	}
	f.mirror.change(r.ns, pins)
	f.setState(tx, r, received)
	return nil
}

// mergeCarried adds what a row of another group says to this group's.
func mergeCarried(tx *raftgroup.Txn, row *pb.Row, rewound *rewoundFence) error {
	if len(row.Key) == 0 || len(row.Value) == 0 || !slices.Contains(carried, row.Key[0]) {
		return store.Errorf(store.KindInvalid, "move range", "row % x is not of the range", row.Key)
	}
	switch row.Key[0] {
	case colDebt:
		theirs, err := decodeDebt(row.Value)
		if err != nil {
			return err
		}
		return addDebt(tx, row.Key, theirs)
	case colOwing:
		var theirs pb.OwedSlots
		if len(row.Key) != 5 || proto.Unmarshal(row.Value[1:], &theirs) != nil {
			return store.Errorf(store.KindInvalid, "move range", "malformed row % x", row.Key)
		}
		return passOver(tx, binary.BigEndian.Uint32(row.Key[1:]), &theirs)
	case colRewound:
		var theirs rewoundFence
		err := rewoundFormats.Decode(row.Value, theirs.wire, store.KindInvalid, "age fence row")
		rewound.closed = max(rewound.closed, theirs.closed)
		rewound.reopened = max(rewound.reopened, theirs.reopened)
		return err
	}
	tx.Put(row.Key, row.Value)
	return nil
}
