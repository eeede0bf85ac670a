package machine

import (
	"hash/fnv"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/store"
)

// revert releases, reverts and claims a volume, and returns the snapshot of its previous state.
func (e *env) revert(b Branch, to SnapshotID) SnapshotID {
	epoch := e.volume(b).Epoch
	require.NoError(e.t, e.c.Renew(ctx, e.ns, &Renew{Branch: b, Epoch: epoch}))
	previous, err := e.c.Revert(ctx, e.ns, &Revert{Branch: b, Epoch: epoch, Snapshot: to})
	require.NoError(e.t, err)
	e.claim(b)
	return previous
}

func (m *model) revertVolume(t *rapid.T) {
	s := m.pickSnapshot(t, true)
	row, err := m.c.Snapshot(ctx, m.ns, s.id)
	require.NoError(t, err)
	i := slices.IndexFunc(m.volumes, func(v *modelVolume) bool { return v.id == row.Branch })
	if i < 0 || len(m.snapshots) > 9 || m.volumes[i].lsn != m.volumes[i].flushed {
		t.Skip("no flushed volume, or enough snapshots")
	}
	v := m.volumes[i]
	unsettled := 0
	m.inspect(func(rows view) error {
		r, err := rows.branch(v.id)
		unsettled = len(r.reversions)
		return err
	})
	if unsettled == maxReversions {
		m.sweep()
	}
	previous := m.revert(v.id, s.id)
	m.snapshots = append(m.snapshots, &modelSnapshot{id: previous, volume: v.id, lsn: v.lsn, done: true, size: v.size, pages: v.rows})
	v.rows = maps.Clone(s.pages)
	v.epoch += 2
}

// TestRevertModel is TestModel with frequent reverts, of a volume and of its clone.
func TestRevertModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := &model{env: newEnv(t)}
		m.create(t)
		m.write(t)
		m.flushUpto(t, m.volumes[0], 1)
		m.takeSnapshot(t)
		m.cloneSnapshot(t)
		t.Repeat(map[string]func(*rapid.T){
			"write": m.write, "overwrite": m.write, "flush": m.flushJournal, "revert": m.revertVolume,
			"snapshot": m.takeSnapshot, "delete snapshot": m.dropSnapshot, "change tier": m.changeTier, "copy tier": m.copyTier,
			"sweep": m.sweepOnce, "flatten": m.flattenOnce, "compact": m.compact, "": m.check,
		})
		m.empty(t)
	})
}

// The command's work does not depend on the data. Sweep does the rest in steps, between which the
// volume is written, and then frees what only the deleted snapshots had.
func TestRevertIsSettledInSteps(t *testing.T) {
	const chunks = 2*stepRows + 100
	e := newEnv(t)
	b := e.create(8)
	fill := func(every uint32) {
		var all []at
		for chunk := uint32(0); chunk < chunks; chunk += every {
			all = append(all, at{chunk, 0})
		}
		for some := range slices.Chunk(all, MaxFlushChunks) {
			e.flush(b, some...)
		}
	}
	fill(2)
	first := e.snapshot(b)
	want := e.read(Target{Branch: b})
	fill(1)
	replaced := e.read(Target{Branch: b})

	rows := e.s.Stats().Rows
	previous := e.revert(b, first)
	require.Equal(t, rows+3, e.s.Stats().Rows, "a snapshot, its point and a sweep")
	require.Equal(t, replaced, e.read(Target{Snapshot: previous}))
	e.deleteSnapshot(first)
	e.deleteSnapshot(previous)
	for step := uint32(0); ; step++ {
		for _, p := range []at{{step, 1}, {chunks - 1 - step, 1}} {
			e.flush(b, p)
			want[p] = e.stamp
		}
		p, err := e.c.Sweep(ctx, e.ns)
		require.NoError(t, err)
		require.LessOrEqual(t, p.Rows, stepRows)
		require.Equal(t, want, e.read(Target{Branch: b}))
		if !p.More {
			break
		}
	}
	e.audit()
	family, err := e.c.Family(ctx, e.ns)
	require.NoError(t, err)
	require.EqualValues(t, len(want), family.Live)
}

func TestRevertRejections(t *testing.T) {
	e := newEnv(t)
	b := e.create(1)
	own := e.snapshot(b)
	foreign := e.snapshot(e.clone(own))
	epoch := e.volume(b).Epoch
	revert := func(epoch uint64, to SnapshotID) error {
		_, err := e.c.Revert(ctx, e.ns, &Revert{Branch: b, Epoch: epoch, Snapshot: to})
		return err
	}
	requireFails(t, revert(epoch, foreign), store.KindInvalid, ReasonUnrelated)
	requireFails(t, revert(epoch-1, own), store.KindPrecondition, ReasonEpoch)
	e.now = e.now.Add(time.Hour)
	requireFails(t, revert(epoch, own), store.KindConflict, ReasonOwned)
	_, err := e.c.Register(ctx, e.ns, &Register{Branch: b, Epoch: epoch, Segments: [][]uint32{{1}}})
	require.NoError(t, err)
	require.NoError(t, e.c.Renew(ctx, e.ns, &Renew{Branch: b, Epoch: epoch}))
	requireFails(t, revert(epoch, own), store.KindConflict, ReasonUnflushed)
	require.NoError(t, e.c.Attach(ctx, e.ns, &Attach{Branch: b, Host: "host", Device: "/dev/sdf"}))
	requireFails(t, revert(epoch, own), store.KindConflict, ReasonInUse)
}

func TestRevertsLeaveNoChain(t *testing.T) {
	e := newEnv(t)
	b := e.create(1)
	to := e.snapshot(b)
	for range 3 {
		for range maxReversions {
			e.flush(b, at{0, 0})
			want := e.read(Target{Snapshot: to})
			to = e.revert(b, to)
			require.Equal(t, want, e.read(Target{Branch: b}))
		}
		_, err := e.c.Revert(ctx, e.ns, &Revert{Branch: b, Snapshot: to})
		requireFails(t, err, store.KindTooLarge, ReasonLimit)
		e.sweep()
	}
	e.audit()
	require.EqualValues(t, 1, e.volume(e.clone(to)).Depth)
}

func TestRevertWaitsForTheDriver(t *testing.T) {
	hash := fnv.New64a()
	hash.Write([]byte("worker"))
	base := hash.Sum64() &^ driverStates
	for name, x := range map[string]struct {
		key     uint64
		refused bool
	}{
		"formatting":     {base, true},
		"in use":         {base | 1, true},
		"idle":           {base | 2, false},
		"in use by name": {base | 3, true},
		"by hand":        {1, false},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			b := e.create(1)
			revert := &Revert{Branch: b, Snapshot: e.snapshot(b), Epoch: e.volume(b).Epoch}
			require.NoError(t, e.c.Renew(ctx, e.ns, &Renew{Branch: b, Epoch: revert.Epoch}))
			do := func(step ReserveStep) {
				_, err := e.c.Reserve(ctx, e.ns, &Reserve{Branch: b, Step: step, Host: "worker", Key: x.key, Type: ReservedAccessExclusive})
				require.NoError(t, err)
			}
			do(ReserveRegister)
			do(ReserveAcquire)
			if x.refused {
				_, err := e.c.Revert(ctx, e.ns, revert)
				requireFails(t, err, store.KindConflict, ReasonInUse)
				do(ReserveRelease)
			}
			_, err := e.c.Revert(ctx, e.ns, revert)
			require.NoError(t, err)
		})
	}
}
