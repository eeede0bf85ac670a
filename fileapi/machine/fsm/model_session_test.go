package fsm

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// mount is a session of the model. It keeps the rules of [machine.Renew].
type mount struct {
	id        machine.SessionID
	open      []machine.Ino
	announced []machine.Ino
	now       store.Time // of the last reply
	renewed   time.Time
	over      bool // known to be
}

// sessionModel has mounts open, remove, lock and lease files, fall silent and come
// back.
type sessionModel struct {
	*env
	mounts []*mount
	names  []string
	count  int
	locks  map[machine.Ino]*mount
}

// TestSessionModel checks that no open file is ever gone, that no lock has two
// holders, and that nothing is left in the end.
func TestSessionModel(t *testing.T) {
	setRapid(t, "150", "60")
	rapid.Check(t, func(t *rapid.T) {
		e := newEnvInAnyLayout(t)
		if rapid.Bool().Draw(t, "upgraded") {
			require.NoError(t, e.c.UpgradeRemovals(ctx))
		}
		m := &sessionModel{env: e, locks: map[machine.Ino]*mount{}}
		m.mounts = []*mount{{id: e.first, renewed: e.now}}
		t.Repeat(map[string]func(*rapid.T){
			"mount": m.mount, "open": m.openFile, "open more": m.openFile, "close": m.closeFile, "remove": m.unlink,
			"renew": m.renewOne, "renew more": m.renewOne, "time": m.pass, "reap": m.reapOnce, "lock": m.lockFile,
			"unlock": m.unlockFile, "lease": m.leaseFile, "write": m.writeFile, "unmount": m.unmount, "": m.check,
		})
		m.end(t)
	})
}

func (m *sessionModel) mount(t *rapid.T) {
	if len(m.mounts) > 3 {
		t.Skip("enough")
	}
	o, err := m.c.OpenSession(ctx, &machine.OpenSession{Lease: testLease})
	require.NoError(t, err)
	m.mounts = append(m.mounts, &mount{id: o.Session, now: o.Now, renewed: m.now})
}

// pick draws a mount whose session is not known to be over.
func (m *sessionModel) pick(t *rapid.T) *mount {
	m.tidy(t)
	return rapid.SampledFrom(m.mounts).Draw(t, "mount")
}

// tidy forgets mounts whose session is known to be over. Nothing may be skipped
// once something was drawn, or rapid ends the run early.
func (m *sessionModel) tidy(t *rapid.T) {
	m.mounts = slices.DeleteFunc(m.mounts, func(x *mount) bool { return x.over })
	if len(m.mounts) == 0 {
		t.Skip("no mount")
	}
}

// done checks a call of a mount. It may find its session over only if it was silent.
func (m *sessionModel) done(t *rapid.T, x *mount, err error) bool {
	if store.ReasonOf(err) == machine.ReasonSession {
		require.Greater(t, m.now.Sub(x.renewed), testLease*time.Millisecond, "a session ended in its lease")
		m.forget(x)
		return false
	}
	if store.ReasonOf(err) == machine.ReasonRecall {
		return false
	}
	require.NoError(t, err)
	return true
}

func (m *sessionModel) forget(x *mount) {
	x.over = true
	for n, holder := range m.locks {
		if holder == x {
			delete(m.locks, n)
		}
	}
}

// openFile opens a file, often a new one. That takes no command.
func (m *sessionModel) openFile(t *rapid.T) {
	x := m.pick(t)
	who := machine.Caller{Session: x.id}
	if len(m.names) == 0 || len(m.names) < 5 && rapid.Bool().Draw(t, "new") {
		m.count++
		name := fmt.Sprint(m.count)
		_, err := m.c.Make(ctx, &machine.Make{Caller: who, Dir: machine.Root, Name: name, Type: machine.TypeFile, Mode: 0o666})
		if !m.done(t, x, err) {
			return
		}
		m.names = append(m.names, name)
	}
	if n := m.find(rapid.SampledFrom(m.names).Draw(t, "name")); !slices.Contains(x.open, n) {
		x.open = append(x.open, n)
	}
}

// find returns what has a name in the root, though somebody may write to it.
func (m *sessionModel) find(name string) (n machine.Ino) {
	m.inspect(func(v view) error {
		e, err := v.entry(machine.Root, name)
		n = e.Ino
		return err
	})
	return n
}

// file draws a mount and a file that it has open.
func (m *sessionModel) file(t *rapid.T) (*mount, machine.Ino) {
	m.tidy(t)
	type opened struct {
		*mount
		n machine.Ino
	}
	var all []opened
	for _, x := range m.mounts {
		for _, n := range x.open {
			all = append(all, opened{x, n})
		}
	}
	if len(all) == 0 {
		t.Skip("nothing is open")
	}
	f := all[rapid.IntRange(0, len(all)-1).Draw(t, "file")]
	return f.mount, f.n
}

func (m *sessionModel) closeFile(t *rapid.T) {
	if x, n := m.file(t); m.locks[n] != x {
		x.open = slices.DeleteFunc(x.open, func(o machine.Ino) bool { return o == n })
	}
}

func (m *sessionModel) unlink(t *rapid.T) {
	if len(m.names) == 0 {
		t.Skip("no name")
	}
	x := m.pick(t)
	i := rapid.IntRange(0, len(m.names)-1).Draw(t, "name")
	who := machine.Caller{Session: x.id}
	n := m.find(m.names[i])
	r := &machine.Remove{Caller: who, Dir: machine.Root, Name: m.names[i], Open: slices.Contains(x.open, n)}
	if _, err := m.c.Remove(ctx, r); m.done(t, x, err) {
		m.names = slices.Delete(m.names, i, i+1)
		if r.Open && !slices.Contains(x.announced, n) {
			x.announced = append(x.announced, n)
		}
	}
}

// renewOne says what stays open, and then extends the lease.
func (m *sessionModel) renewOne(t *rapid.T) {
	x := m.pick(t)
	say := &machine.Announce{Session: x.id}
	for _, n := range x.open {
		if !slices.Contains(x.announced, n) {
			say.Open = append(say.Open, n)
		}
	}
	for _, n := range x.announced {
		if !slices.Contains(x.open, n) {
			say.Closed = append(say.Closed, n)
		}
	}
	a, err := m.c.Announce(ctx, say)
	if !m.done(t, x, err) {
		return
	}
	require.Empty(t, a.Stale, "open files are gone")
	x.announced = slices.Clone(x.open)
	r, err := m.c.Renew(ctx, &machine.Renew{Session: x.id, Announced: x.now})
	if m.done(t, x, err) {
		x.now, x.renewed = r.Now, m.now
	}
	l, err := m.c.Notices(ctx, x.id)
	require.NoError(t, err)
	m.done(t, x, m.c.Yield(ctx, &machine.Yield{Session: x.id, Inos: l.Recalled}))
}

func (m *sessionModel) pass(t *rapid.T) {
	m.wait(time.Duration(rapid.SampledFrom([]int{1, 6, 20}).Draw(t, "seconds")) * time.Second)
}

func (m *sessionModel) reapOnce(t *rapid.T) {
	_, err := m.c.Reap(ctx)
	require.NoError(t, err)
}

func (m *sessionModel) lockFile(t *rapid.T) {
	x, n := m.file(t)
	l, err := m.c.SetLock(ctx, &machine.SetLock{Ino: n, Lock: machine.Lock{Session: x.id, Kind: machine.LockOFD, Write: true, End: 9}})
	if !m.done(t, x, err) {
		return
	}
	holder := m.locks[n]
	if l.Granted {
		if holder != nil && holder != x {
			_, err := m.c.Notices(ctx, holder.id)
			requireFails(t, err, store.KindPrecondition, machine.ReasonSession)
			m.forget(holder)
		}
		m.locks[n] = x
		return
	}
	require.NotNil(t, holder, "nobody is in the way")
	require.Equal(t, holder.id, l.Holder.Session)
}

func (m *sessionModel) unlockFile(t *rapid.T) {
	x, n := m.file(t)
	_, err := m.c.SetLock(ctx, &machine.SetLock{Ino: n, Lock: machine.Lock{Session: x.id, Kind: machine.LockOFD, End: 9}, Unlock: true})
	if m.done(t, x, err) && m.locks[n] == x {
		delete(m.locks, n)
	}
}

func (m *sessionModel) leaseFile(t *rapid.T) {
	x, n := m.file(t)
	_, err := m.c.Lease(ctx, &machine.Lease{Caller: machine.Caller{Session: x.id}, Inos: []machine.Ino{n}, Write: rapid.Bool().Draw(t, "write")})
	m.done(t, x, err)
}

func (m *sessionModel) writeFile(t *rapid.T) {
	x, n := m.file(t)
	m.done(t, x, m.env.write(x.id, n, "data"))
}

func (m *sessionModel) unmount(t *rapid.T) {
	x := m.pick(t)
	if rapid.IntRange(0, 3).Draw(t, "really") > 0 {
		return
	}
	m.done(t, x, m.c.CloseSession(ctx, &machine.CloseSession{Session: x.id}))
	m.forget(x)
}

// check looks at all open files of those whose session is not over.
func (m *sessionModel) check(t *rapid.T) {
	for _, x := range m.mounts {
		if _, err := m.c.Notices(ctx, x.id); err != nil {
			continue
		}
		for _, n := range x.open {
			_, err := m.row(n)
			require.NoError(t, err, "a file that session %d has open", x.id)
		}
	}
	m.audit()
}

// end removes everything, ends all sessions, and finds nothing left.
func (m *sessionModel) end(t *rapid.T) {
	last := m.session("last")
	for _, name := range m.names {
		for m.env.removeAs(last, name) != nil {
			m.alive(5*time.Second, last)
		}
	}
	for range 8 {
		m.alive(5*time.Second, last)
		m.reap()
		m.c.Renew(ctx, &machine.Renew{Session: last, Announced: store.TimeOf(m.now) - 1})
	}
	m.reap()
	s, err := m.c.Space(ctx, machine.Root)
	require.NoError(t, err)
	require.Zero(t, s.Used, "what is left")
	m.audit()
	m.inspect(func(v view) error {
		return v.eachIndexed(machine.ColHeld, nil, func(suffix, _ []byte) (bool, error) {
			require.Fail(t, "something is held", "%x", suffix)
			return true, nil
		})
	})
}

func (e *env) removeAs(s machine.SessionID, name string) error {
	_, err := e.c.Remove(ctx, &machine.Remove{Caller: machine.Caller{Session: s}, Dir: machine.Root, Name: name})
	return err
}
