package meta

import (
	"cmp"
	"iter"
	"sync/atomic"

	"google.golang.org/protobuf/proto"

	"github.com/cairn-storage/cairn/node/raftgroup"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/bells"
)

// fsm is the state machine of a metadata group: it owns ranges, the delete
// queue and the owed shards, and runs the machines. Its state is the rows; the
// mirror follows from them.
type fsm struct {
	machines  map[store.Kind]store.Machine
	mirror    *mirror
	bells     bells.Bells
	rung      []bells.Bell // by commands whose effect is not visible yet; of the FSM goroutine
	rewound   rewoundFence // of the FSM goroutine
	pause     atomic.Pointer[pause]
	gate      gate
	tap       atomic.Pointer[tap] // of the move that this replica runs
	tracker   tracker
	committed func(iter.Seq[raftgroup.Change]) // may be nil
}

var _ raftgroup.CommitObserver = (*fsm)(nil)

func newFSM(machines map[store.Kind]store.Machine) *fsm {
	return &fsm{machines: machines, mirror: newMirror(machines)}
}

// Fork implements [raftgroup.Forker].
func (f *fsm) Fork() raftgroup.Applier { return newFSM(f.machines) }

// Apply runs one MetaCommand.
func (f *fsm) Apply(tx *raftgroup.Txn, at store.Time, cmd []byte) ([]byte, error) {
	c, err := decodeCommand(cmd)
	if err != nil {
		return nil, err
	}
	switch c := c.Cmd.(type) {
	case *pb.MetaCommand_Run:
		return f.run(tx, at, c.Run)
	case *pb.MetaCommand_Adopt:
		return nil, f.adopt(tx, at, c.Adopt)
	case *pb.MetaCommand_Collected:
		if err := collected(tx, at, c.Collected); err != nil {
			return nil, err
		}
		return nil, f.redateDeletions(tx, at)
	case *pb.MetaCommand_Released:
		return nil, released(tx, c.Released)
	case *pb.MetaCommand_Repaired:
		return nil, repaired(tx, c.Repaired)
	case *pb.MetaCommand_Resolve:
		return f.resolve(tx, at, c.Resolve)
	case *pb.MetaCommand_Reshape:
		return nil, f.reshape(tx, at, c.Reshape)
	case *pb.MetaCommand_Freeze:
		return f.freeze(tx, at, c.Freeze)
	case *pb.MetaCommand_Ingest:
		return nil, f.ingest(tx, at, c.Ingest)
	case *pb.MetaCommand_Pause:
		return nil, f.setPause(tx, at, c.Pause)
	case *pb.MetaCommand_Settle:
		return f.settle(tx, at, c.Settle)
	case *pb.MetaCommand_Retire:
		return nil, retire(tx, at, c.Retire)
	case *pb.MetaCommand_BeginGeneration:
		return nil, f.beginGeneration(tx, at, store.Era(c.BeginGeneration))
	}
	return nil, unknownFormat("metadata command of a newer version", 0)
}

// machine returns the machine of a namespace.
func (f *fsm) machine(ns store.NS) (store.Machine, error) {
	m := f.machines[ns.Kind()]
	if m == nil {
		return nil, store.Errorf(store.KindInvalid, "metadata command", "this version serves no namespaces of kind %d", ns.Kind())
	}
	return m, nil
}

// readerOf returns the machine and the range of a key.
func (f *fsm) readerOf(tx *raftgroup.Txn, ns store.NS, key []byte) (*reader, store.Machine, error) {
	m, err := f.machine(ns)
	if err != nil {
		return nil, nil, err
	}
	state := f.mirror.of(ns)
	rng, err := state.rangeOf(key)
	return &reader{rows: tx, rng: rng, mirror: f.mirror, state: state}, m, err
}

// run applies a machine's command to the range it was sent to.
func (f *fsm) run(tx *raftgroup.Txn, at store.Time, r *pb.MetaRun) ([]byte, error) {
	ns := store.NS(r.Ns)
	m, err := f.machine(ns)
	if err != nil {
		return nil, err
	}
	state := f.mirror.of(ns)
	rng, err := state.rangeOf(r.Key)
	if err != nil {
		return nil, err
	}
	if f.paused(rng, at) {
		return nil, errPaused
	}
	t := &txn{reader: reader{rows: tx, rng: rng, mirror: f.mirror, state: state}, tx: tx, at: at, rewound: f.rewound, retain: r.Retain, placed: make([]receipt, 0, len(r.Placed))}
	for _, p := range r.Placed {
		if len(p.Blob) != len(store.BlobID{}) || p.Missing > 0xFFFF {
			return nil, store.Errorf(store.KindInvalid, "metadata command", "receipt of a blob with an id of %d bytes", len(p.Blob))
		}
		t.placed = append(t.placed, receipt{blob: store.BlobID(p.Blob), gen: p.Gen, missing: uint16(p.Missing)})
	}
	reply, err := m.Apply(t, at, r.Cmd)
	if err == nil {
		err = t.err
	}
	if err != nil {
		return nil, err
	}
	f.breakPause(tx, rng)
	f.mirror.change(ns, t.pins)
	f.rung = append(f.rung, t.rung...)
	return reply, nil
}

// Committed has queries read what they wait for.
func (f *fsm) Committed(index uint64, _ store.Time, changes iter.Seq[raftgroup.Change]) {
	f.tracker.note(index, changes)
	if t := f.tap.Load(); t != nil {
		t.note(changes)
	}
	if f.mirror.reshapes.Load()%2 == 1 {
		f.mirror.reshapes.Add(1)
		f.bells.RingAll()
	}
	f.gate.publish()
	f.bells.Ring(f.rung)
	f.rung = f.rung[:0]
	if f.committed != nil {
		f.committed(changes)
	}
}

// adopt takes in a range that this group was given. Range ids are never reused
// and a group keeps the row of every range it ever had, so a late duplicate
// cannot bring back one that has moved on.
func (f *fsm) adopt(tx *raftgroup.Txn, at store.Time, a *pb.MetaAdopt) error {
	key := rangeKey(a.Range)
	_, ok, err := tx.Get(key)
	if err != nil || ok || f.mirror.of(store.NS(a.Ns)).version > 0 {
		return err
	}
	row := encodeRange(a, 1)
	r, err := decodeRange(row)
	if err != nil {
		return err
	}
	pins, err := f.renumberAdopted(tx, at, r)
	if err != nil {
		return err
	}
	tx.Put(key, row)
	f.mirror.change(r.ns, pins)
	f.mirror.set(r.ns, 1, []*rangeRow{r})
	return nil
}

// repaired takes shards off debt rows. A row whose blob was deleted meanwhile
// is gone and stays so.
func repaired(tx *raftgroup.Txn, r *pb.MetaRepaired) error {
	for _, b := range r.Blobs {
		if len(b.Blob) != len(store.BlobID{}) {
			return store.Errorf(store.KindInvalid, "end debts", "blob id of %d bytes", len(b.Blob))
		}
		key := debtKey(store.BlobID(b.Blob))
		v, ok, err := tx.Get(key)
		if err != nil {
			return err
		}
		if !ok {
			continue
		}
		owed, err := decodeDebt(v)
		if err != nil {
			return err
		}
		if owed &^= uint16(b.Missing); owed != 0 {
			tx.Put(key, encodeDebt(owed))
		} else {
			tx.Delete(key)
		}
	}
	return nil
}

// resolve decides the fate of a blob that a shard claims for a key (invariant
// 3). Being an entry of the log, it orders itself against every command that
// could still refer to the blob: an earlier one is seen here, a later one has a
// later group time and fails at the age fence.
//
// Only the current owner of the key may decide; a namespace that this group
// never had, or has given away, is answered with KindMoved.
func (f *fsm) resolve(tx *raftgroup.Txn, at store.Time, r *pb.MetaResolve) ([]byte, error) {
	if len(r.Blob) != len(store.BlobID{}) {
		return nil, store.Errorf(store.KindInvalid, "resolve blob", "blob id of %d bytes", len(r.Blob))
	}
	blob := store.BlobID(r.Blob)
	rd, m, err := f.readerOf(tx, store.NS(r.Ns), r.Key)
	if err != nil {
		return nil, err
	}
	named, err := m.References(rd, r.Key, []store.BlobID{blob})
	if err != nil {
		return nil, err
	}
	used := named[0]
	dead := !used && at.CreatedSeconds()-int64(blob.Created()) > orphanSeconds
	if keeper, ok := m.(store.Keeper); ok && dead {
		kept, err := keeper.Keeps(rd, r.Key, blob)
		if err != nil {
			return nil, err
		}
		dead = !kept
	}
	if dead {
		forBackups, err := retained(tx, at, blob)
		if err != nil {
			return nil, err
		}
		dead = !forBackups
	}
	if !used && !dead && r.Owing != nil {
		if err := passOver(tx, blob.PG(), r.Owing); err != nil {
			return nil, err
		}
	}
	return proto.MarshalOptions{Deterministic: true}.Marshal(&pb.MetaResolveReply{Dead: dead, Used: used})
}

// Restored reads anew what is kept in memory.
func (f *fsm) Restored(rows raftgroup.Rows) error {
	f.tracker.stop()
	if t := f.tap.Load(); t != nil {
		t.fail("the replica's rows were replaced")
	}
	if err := cmp.Or(f.rewound.load(rows), f.loadPause(rows)); err != nil {
		return err
	}
	return f.mirror.load(rows)
}
