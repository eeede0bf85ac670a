package volume

import (
	"bytes"
	"context"
	"encoding/binary"
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/internal/arena"
)

type model struct {
	*env
	rng     *rand.Rand
	branch  machine.Branch
	v       *Volume
	h       *history
	writes  int // the number of the last one
	durable int // writes up to this one survive everything
	others  []other
}

// other is something beside the volume that does not change any more.
type other struct {
	snapshot machine.SnapshotID
	clone    machine.Branch
	want     []uint32
}

func stamped(stamp uint32, sectors int) []byte {
	return bytes.Repeat(binary.LittleEndian.AppendUint32(nil, stamp), sectors*sector/4)
}

func timeout() (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), 20*time.Second)
}

// span draws a run of sectors; a distant one is alone.
func (m *model) span() (s, n int) {
	if m.rng.IntN(8) == 0 {
		return nearby + m.rng.IntN(distant), 1
	}
	s = m.rng.IntN(nearby)
	n = 1 + m.rng.IntN([]int{1, 8, 40, 300}[m.rng.IntN(4)])
	if m.rng.IntN(3) == 0 {
		s, n = s&^31, (n+31)&^31
	}
	return s, min(n, nearby-s)
}

// change runs a write and notes what it did.
func (m *model) change(s, n int, stamp uint32, f func(context.Context) error) error {
	ctx, cancel := timeout()
	defer cancel()
	m.writes++
	number := m.writes
	err := f(ctx)
	for i := range n {
		m.h.write(s+i, version{number, stamp, err == nil})
	}
	return err
}

func (m *model) write() {
	s, n := m.span()
	fua := m.rng.IntN(10) == 0
	stamp := uint32(m.writes + 1)
	err := m.change(s, n, stamp, func(ctx context.Context) error {
		p := arena.Get(n * sector)
		copy(p, stamped(stamp, n))
		return m.v.Write(ctx, p, offset(s), fua)
	})
	if err == nil && fua {
		m.durable = m.writes
	}
}

func (m *model) scatter() {
	for s := nearby; s < nearby+distant; s++ {
		stamp := uint32(m.writes + 1)
		_ = m.change(s, 1, stamp, func(ctx context.Context) error {
			p := arena.Get(sector)
			copy(p, stamped(stamp, 1))
			return m.v.Write(ctx, p, offset(s), false)
		})
	}
}

func (m *model) zero() {
	s, n := m.span()
	_ = m.change(s, n, 0, func(ctx context.Context) error {
		return m.v.Zero(ctx, offset(s), int64(n)*sector, nbd.ZeroMode{})
	})
}

func (m *model) trim() {
	s, n := m.span()
	const pages = machine.PageSize / sector
	first, last := (s+pages-1)/pages*pages, (s+n)/pages*pages
	if s >= nearby || last <= first {
		first, last = s, s
	}
	_ = m.change(first, last-first, 0, func(ctx context.Context) error {
		return m.v.Trim(ctx, offset(s), int64(n)*sector, false)
	})
}

func (m *model) flush() {
	ctx, cancel := timeout()
	defer cancel()
	if m.v.Flush(ctx) == nil {
		m.durable = m.writes
	}
}

// stamps reads all sectors, each of which must hold one stamp.
func (m *model) stamps(v reader) ([]uint32, error) {
	ctx, cancel := timeout()
	defer cancel()
	out := make([]uint32, nearby+distant)
	read := func(s, n int) error {
		p := fill(n*sector, 0xa5)
		var holes nbd.Holes
		if err := v.Read(ctx, p, offset(s), &holes); err != nil {
			return err
		}
		require.NoError(m.t, holes.Fill(p))
		for i := range n {
			b := p[i*sector : (i+1)*sector]
			out[s+i] = binary.LittleEndian.Uint32(b)
			require.True(m.t, bytes.Equal(b, stamped(out[s+i], 1)), "sector %d is mixed", s+i)
		}
		return nil
	}
	if err := read(0, nearby); err != nil {
		return nil, err
	}
	for s := nearby; s < nearby+distant; s++ {
		if err := read(s, 1); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// check reads the volume and compares. Then it is known what it holds. After a loss of
// power, the writes up to some one must be there, those that were flushed among them,
// and none behind it.
func (m *model) check(power bool) []uint32 {
	got, err := m.stamps(m.v)
	if err != nil {
		return nil
	}
	cut := m.writes
	for power && cut > m.durable && !m.h.shows(got, cut) {
		cut--
	}
	for s, stamp := range got {
		require.True(m.t, m.h.allowed(s, stamp, cut), "sector %d has stamp %d; it had %v, and the log ends with write %d, durable is %d", s, stamp, m.h[s], cut, m.durable)
		m.h.saw(s, stamp, cut, m.durable)
	}
	return got
}

func (m *model) read() { m.check(false) }

func (m *model) snapshot() {
	want := m.check(false)
	ctx, cancel := timeout()
	defer cancel()
	id, err := m.v.Snapshot(ctx, &machine.CreateSnapshot{})
	if err == nil && want != nil {
		m.durable = m.writes
		m.others = append(m.others, other{snapshot: id, want: want})
	}
}

func (m *model) clone() {
	want := m.check(false)
	ctx, cancel := timeout()
	defer cancel()
	b, err := m.v.Clone(ctx, &machine.CreateVolume{})
	if err == nil && want != nil {
		m.durable = m.writes
		m.others = append(m.others, other{clone: b, want: want})
	}
}

// compact has the volume, or a clone that shares its pages, move pages to other blobs.
// Later those that nobody names any more are gone.
func (m *model) compact() {
	v := m.v
	if n := len(m.others); n > 0 && m.others[n-1].clone != 0 {
		ctx, cancel := timeout()
		defer cancel()
		c, err := Open(ctx, m.config(), m.ns, m.others[n-1].clone, true)
		if err != nil {
			return
		}
		defer c.abandon()
		v = c
	}
	_ = v.compact(ctx)
	time.Sleep(time.Hour)
	_, err := m.mem.Collect()
	require.NoError(m.t, err)
}

func (m *model) wait() { time.Sleep(time.Duration(m.rng.IntN(8000)) * time.Millisecond) }

// again opens the volume, however often that takes.
func (m *model) again() {
	for try := 0; ; try++ {
		ctx, cancel := timeout()
		v, err := Open(ctx, m.config(), m.ns, m.branch, true)
		cancel()
		if err == nil {
			m.v = v
			return
		}
		require.Less(m.t, try, 100, "%v", err)
		if try > 2 {
			m.calm()
		}
	}
}

func (m *model) takeover() {
	old := m.v
	if m.rng.IntN(2) == 0 {
		old.abandon()
	}
	defer old.abandon()
	m.again()
	require.Error(m.t, write(old, 0, stamped(1, 1), false))
	m.check(false)
	m.durable = m.writes
}

func (m *model) reopen() {
	ctx, cancel := timeout()
	defer cancel()
	_ = m.v.Close(ctx)
	m.again()
	m.check(false)
}

// blackout takes the power from the owner and all holders.
func (m *model) blackout() {
	m.v.abandon()
	for _, h := range m.journals.Holders() {
		m.journals.PowerOff(h)
	}
	time.Sleep(time.Second)
	for _, h := range m.journals.Holders() {
		m.journals.Start(h)
	}
	m.again()
	m.check(true)
	m.durable = m.writes
}

// holiday has the owner die, and nobody open the volume for days.
func (m *model) holiday() {
	m.calm()
	m.v.abandon()
	time.Sleep(100 * time.Hour)
	_, err := m.mem.Collect()
	require.NoError(m.t, err)
	m.again()
	m.check(false)
	m.durable = m.writes
}

func (m *model) finish() {
	m.calm()
	m.check(false)
	require.NoError(m.t, m.v.Close(ctx))
	m.v = m.open(m.branch)
	m.check(false)
	for _, o := range m.others {
		var got []uint32
		var err error
		if o.clone != 0 {
			v := m.open(o.clone)
			got, err = m.stamps(v)
			require.NoError(m.t, v.Close(ctx))
		} else {
			v, oerr := OpenAt(ctx, m.config(), m.ns, machine.Target{Snapshot: o.snapshot})
			require.NoError(m.t, oerr)
			got, err = m.stamps(v)
			v.Close()
		}
		require.NoError(m.t, err)
		require.Equal(m.t, o.want, got)
	}
	require.NoError(m.t, m.v.Close(ctx))
	require.NoError(m.t, m.mem.Audit())
}

var seeds = flag.Uint64("seeds", 12, "how many runs the model test makes")

func TestModel(t *testing.T) {
	for seed := range *seeds {
		if testing.Short() && seed > 0 {
			break
		}
		t.Run(fmt.Sprintf("seed %d", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { runModel(t, seed, 200) })
		})
	}
}

func runModel(t *testing.T, seed uint64, steps int) {
	m := &model{env: newEnv(t, 2, 2, 2), rng: rand.New(rand.NewPCG(seed, 1)), h: newHistory()}
	m.secret = seed%2 == 1
	m.branch = m.create(4)
	m.v = m.open(m.branch)
	t.Cleanup(func() { m.v.abandon() })
	do := []struct {
		weight int
		name   string
		f      func()
	}{
		{60, "write", m.write}, {6, "zero", m.zero}, {6, "trim", m.trim}, {2, "scatter", m.scatter}, {4, "burst", m.burst}, {6, "flush", m.flush}, {4, "read", m.read}, {8, "wait", m.wait},
		{2, "snapshot", m.snapshot}, {1, "clone", m.clone}, {2, "compact", m.compact}, {2, "takeover", m.takeover}, {1, "reopen", m.reopen}, {1, "holiday", m.holiday}, {2, "blackout", m.blackout}, {2, "brownout", m.brownout}, {6, "weather", m.weather}, {4, "calm", m.calm},
	}
	total := 0
	for _, d := range do {
		total += d.weight
	}
	for range steps {
		at := m.rng.IntN(total)
		for _, d := range do {
			if at -= d.weight; at < 0 {
				d.f()
				break
			}
		}
	}
	m.finish()
}
