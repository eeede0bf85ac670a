package meta

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/node/leader"
	"github.com/cairn-storage/cairn/node/raftgroup"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// A backup pins each group at another instant. So that it has a split namespace as it was at one,
// the groups pause the commands of such namespaces until all are pinned.

// colPause has one row, a [pause], from its beginning until it is ended or broken.
const colPause = 0x4e

// maxPause is how long commands wait for a pause to end. Then the first one breaks it.
const maxPause = store.Time(2 * time.Second / time.Millisecond)

// pause is that row. Format 1: u8 format | u64 id | i64 began.
type pause struct {
	id    uint64
	began store.Time
}

var pauseFormats = wire.Formats{Newest: 1}

func (p *pause) wire(c *wire.Coder) {
	wire.U64(c, &p.id)
	wire.U64(c, &p.began)
}

var errPaused = moved(leader.ReasonAgain, "a backup has paused the range")

func (f *fsm) paused(r *rangeRow, at store.Time) bool {
	p := f.pause.Load()
	return p != nil && !r.whole() && p.began <= at && at < p.began+maxPause
}

// breakPause is called for each command that has run.
func (f *fsm) breakPause(tx *raftgroup.Txn, r *rangeRow) {
	if f.pause.Load() != nil && !r.whole() {
		f.endPause(tx)
	}
}

func (f *fsm) endPause(tx *raftgroup.Txn) {
	tx.Delete([]byte{colPause})
	f.pause.Store(nil)
	f.gate.changed = true
}

func (f *fsm) setPause(tx *raftgroup.Txn, at store.Time, c *pb.MetaPause) error {
	if !c.End {
		p := &pause{c.Id, at}
		row := wire.NewWriter(pauseFormats.Newest)
		p.wire(row)
		tx.Put([]byte{colPause}, row.B)
		f.pause.Store(p)
		return nil
	}
	if p := f.pause.Load(); p == nil || p.id != c.Id {
		return store.Errorf(store.KindConflict, "end pause", "it has lasted too long, or another backup has begun one")
	}
	f.endPause(tx)
	return nil
}

func (f *fsm) loadPause(rows raftgroup.Rows) error {
	f.pause.Store(nil)
	row, ok, err := rows.Get([]byte{colPause})
	if err != nil || !ok {
		return err
	}
	p := &pause{}
	defer f.pause.Store(p)
	return pauseFormats.Decode(row, p.wire, store.KindCorrupt, "pause row")
}

// Pause stops the commands of split namespaces in a group, for two seconds at most.
func (c *Client) Pause(ctx context.Context, group uint32, id uint64) error {
	return c.toGroup(ctx, group, &pb.MetaCommand{Cmd: &pb.MetaCommand_Pause{Pause: &pb.MetaPause{Id: id}}})
}

// Resume ends a pause. It fails with [store.KindConflict] if a command has run meanwhile.
func (c *Client) Resume(ctx context.Context, group uint32, id uint64) error {
	return c.toGroup(ctx, group, &pb.MetaCommand{Cmd: &pb.MetaCommand_Pause{Pause: &pb.MetaPause{Id: id, End: true}}})
}
