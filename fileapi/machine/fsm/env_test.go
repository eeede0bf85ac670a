package fsm

import (
	"context"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/intent"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

var ctx = context.Background()

const testLease = 15_000

// env is a filesystem in memory. Its clock moves a millisecond with each command.
type env struct {
	t     require.TestingT
	s     *memstore.Store
	c     *machine.Client
	ns    store.NS
	now   time.Time
	probe *probe
	first machine.SessionID
	blobs map[store.BlobID][]byte // that were read
	// sealed says that small writes are as those of an encrypted filesystem: see small.
	sealed bool
	shaker *shaker // nil: the ranges stay as they are
}

// probe is the machine, with a clock that moves.
type probe struct {
	Machine
	e  *env
	at store.Time // of the last command
	// cost counts what commands do, if it is set.
	cost *counted
	// before changes rows with the next command.
	before func(*change)
}

func (p *probe) Apply(tx store.Txn, at store.Time, cmd []byte) ([]byte, error) {
	if intent.Owns(cmd) {
		if inner, _ := intent.Inspect(cmd); inner == nil {
			return p.Machine.Apply(tx, at, cmd)
		}
	}
	p.e.now, p.at = p.e.now.Add(time.Millisecond), at
	if f := p.before; f != nil {
		p.before = nil
		f(newChange(view{rd: tx}, tx, at))
	}
	if p.cost != nil {
		p.cost.Txn = tx
		tx = p.cost
	}
	return p.Machine.Apply(tx, at, cmd)
}

// newEnv makes a filesystem that everybody may write to, and a session.
func newEnv(t require.TestingT) *env {
	e := &env{t: t, ns: store.MakeNS(store.KindFile, 7), now: time.Date(2026, 3, 4, 5, 6, 7, 0, time.UTC), blobs: map[store.BlobID][]byte{}}
	e.probe = &probe{e: e}
	e.s = memstore.New(e.probe)
	e.s.SetClock(func() time.Time { return e.now })
	e.c = machine.NewClient(e.s, e.ns)
	_, err := e.c.Format(ctx, &machine.Format{Mode: 0o777})
	require.NoError(t, err)
	e.first = e.session("host")
	e.arrange(*layoutFlag)
	return e
}

func (e *env) session(host string) machine.SessionID {
	o, err := e.c.OpenSession(ctx, &machine.OpenSession{Host: host, Peer: host + "/1", Lease: testLease})
	require.NoError(e.t, err)
	return o.Session
}

// inspect runs f on the rows.
func (e *env) inspect(f func(view) error) {
	rd := e.s.AllRows(e.ns)
	l, err := layoutOf(rd)
	require.NoError(e.t, err)
	require.NoError(e.t, f(view{rd: rd, layout: l}))
}

// as is a user of the first session; his group has his number.
func (e *env) as(uid uint32, groups ...uint32) machine.Caller {
	return machine.Caller{Session: e.first, UID: uid, GID: uid, Groups: groups}
}

// make makes an inode as the superuser.
func (e *env) make(dir machine.Ino, name string, t machine.Type, mode uint16) machine.Ino {
	m, err := e.c.Make(ctx, &machine.Make{Caller: e.as(0), Dir: dir, Name: name, Type: t, Mode: mode, Exclusive: true, Target: "target"})
	require.NoError(e.t, err)
	return m.Ino
}

func (e *env) file(name string) machine.Ino {
	return e.make(machine.Root, name, machine.TypeFile, 0o666)
}

func (e *env) remove(dir machine.Ino, name string, directory bool) error {
	_, err := e.c.Remove(ctx, &machine.Remove{Caller: e.as(0), Dir: dir, Name: name, Directory: directory})
	return err
}

func (e *env) attr(n machine.Ino) *machine.Attr {
	a, err := e.c.Attr(ctx, n)
	require.NoError(e.t, err)
	return a
}

// row returns an inode as the machine has it, whoever may know more of it.
func (e *env) row(n machine.Ino) (a *machine.Attr, err error) {
	e.inspect(func(v view) error {
		r, missing := v.inode(n)
		if err = missing; err == nil {
			a = &r.Attr
		}
		return nil
	})
	return a, err
}

// names lists a directory in pages.
func (e *env) names(dir machine.Ino) (out []string) {
	for after := uint64(0); ; {
		l, err := e.c.Entries(ctx, dir, after, 3, false)
		require.NoError(e.t, err)
		for _, x := range l.List {
			out = append(out, x.Name)
			after = x.Cookie
		}
		if l.End {
			return out
		}
	}
}

// reap removes all that can go.
func (e *env) reap() (inodes int) {
	for {
		r, err := e.c.Reap(ctx)
		require.NoError(e.t, err)
		inodes += int(r.Inodes)
		if !r.More {
			return inodes
		}
	}
}

// requireFails checks an error's kind and reason.
func requireFails(t require.TestingT, err error, kind store.ErrKind, reason string) {
	require.Error(t, err)
	require.Equal(t, reason, store.ReasonOf(err), "%v", err)
	require.Equal(t, kind, store.KindOf(err), "%v", err)
}
