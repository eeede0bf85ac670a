package fsm

import (
	"bytes"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// part puts a file into a stage.
func (e *env) part(id machine.StageID, name string, data []byte) *machine.Attr {
	p, err := e.s.Put(ctx, e.c.Owner(id.Dir), 0, data)
	require.NoError(e.t, err)
	return e.put(&machine.Put{Path: machine.Path{Dir: id.Dir, Names: []string{name}}, Blobs: []store.Placed{p}, Home: id.Dir})
}

func (e *env) stage(keep time.Duration) machine.StageID {
	id, err := e.c.Stage(ctx, &machine.Stage{Keep: uint64(keep.Milliseconds()), Note: []byte("note")})
	require.NoError(e.t, err)
	return id
}

func TestGather(t *testing.T) {
	e := newEnv(t)
	a, b := bytes.Repeat([]byte("a"), machine.ChunkSize-5), bytes.Repeat([]byte("b"), 3000)
	id := e.stage(time.Hour)
	n1, n2 := e.part(id, "1", a), e.part(id, "2", b)
	whole := e.put(&machine.Put{Path: machine.Path{Dir: id.Dir, Names: []string{"whole"}}})
	got, err := e.c.Gather(ctx, &machine.Gather{Stage: id, To: whole.Ino, From: []machine.Ino{n1.Ino, n2.Ino}})
	require.NoError(t, err)
	got, err = e.c.Gather(ctx, &machine.Gather{Stage: id, To: whole.Ino, Off: got.Size, From: []machine.Ino{n2.Ino}})
	require.NoError(t, err)
	require.Equal(t, uint64(len(a)+2*len(b)), got.Size)
	require.Empty(t, e.names(machine.Root), "nobody sees it")
	e.audit()

	f := e.put(&machine.Put{By: machine.By{UID: 0, GID: 0}, Path: to("dir/f"), From: "whole", Stage: id, Tag: "tag"})
	require.Equal(t, whole.Ino, f.Ino)
	require.Equal(t, uint16(0o644), f.Mode)
	_, err = e.c.StageNote(ctx, id)
	requireFails(t, err, store.KindNotFound, machine.ReasonName)
	_, err = e.c.Put(ctx, &machine.Put{Path: machine.Path{Dir: id.Dir, Names: []string{"3"}}})
	requireFails(t, err, store.KindNotFound, machine.ReasonName)
	e.audit()
	require.Equal(t, 3, e.reap(), "two parts and the stage")
	o, err := e.open("dir/f")
	require.NoError(t, err)
	require.Equal(t, got.Size, o.Size)
	require.Equal(t, got.Size, o.Mapped)
	require.Equal(t, "tag", o.Tag)
	e.audit()
}

// A stage of which nobody knows any more goes when its time is over, with all in it.
func TestStagesEnd(t *testing.T) {
	e := newEnv(t)
	id, later := e.stage(time.Hour), e.stage(2*time.Hour)
	for _, name := range []string{"1", "2", "3"} {
		e.part(id, name, []byte("data of "+name))
	}
	require.Zero(t, e.reap())
	l, err := e.c.Stages(ctx, machine.StageID{}, 10)
	require.NoError(t, err)
	require.Len(t, l.List, 2)
	require.Equal(t, id, l.List[0].StageID)
	require.Equal(t, "note", string(l.List[0].Note))
	s, err := e.c.StageNote(ctx, later)
	require.NoError(t, err)
	require.Equal(t, later, s.StageID)

	require.NoError(t, e.c.CloseSession(ctx, &machine.CloseSession{Session: e.first}))
	e.now = e.now.Add(time.Hour)
	require.Equal(t, 4, e.reap())
	e.audit()
	require.NoError(t, e.c.Unstage(ctx, later))
	requireFails(t, e.c.Unstage(ctx, later), store.KindNotFound, machine.ReasonName)
	require.Equal(t, 1, e.reap())
	e.audit()
}

// What is replaced or removed in a stage is nothing for the trash.
func TestStagesHaveNoTrash(t *testing.T) {
	e := newEnv(t)
	require.NoError(t, e.c.SetTrash(ctx, &machine.SetTrash{Keep: 1000}))
	id := e.stage(time.Hour)
	e.part(id, "1", []byte("old"))
	e.part(id, "1", []byte("new"))
	l, err := e.c.Trash(ctx, 10)
	require.NoError(t, err)
	require.Empty(t, l.List)
	e.audit()
}
