package volume

import (
	"math/rand/v2"
	"sync"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// burst writes to the same places at the same time. Whichever is last, a sector holds
// one of the writes, whole, and nothing older.
func (m *model) burst() {
	const writers = 12
	type result struct {
		s, n int
		err  error
	}
	var results [writers]result
	first := uint32(m.writes + 1)
	m.writes += writers
	var tasks sync.WaitGroup
	base := m.rng.IntN(nearby - 200)
	for i := range results {
		r := &results[i]
		r.s, r.n = base+m.rng.IntN(60), 1+m.rng.IntN(100)
		tasks.Go(func() {
			ctx, cancel := timeout()
			defer cancel()
			p := arena.Get(r.n * sector)
			copy(p, stamped(first+uint32(i), r.n))
			r.err = m.v.Write(ctx, p, offset(r.s), i == 0)
		})
	}
	tasks.Go(func() { _, _ = m.stamps(m.v) })
	tasks.Wait()
	m.calm()
	require.NoError(m.t, m.v.Flush(ctx))
	got, err := m.stamps(m.v)
	require.NoError(m.t, err)
	for s, stamp := range got {
		old, written := true, false
		for i, r := range results {
			if s >= r.s && s < r.s+r.n {
				old = old && r.err != nil
				written = written || stamp == first+uint32(i)
			}
		}
		require.True(m.t, written || old && m.h.allowed(s, stamp, m.writes), "sector %d has stamp %d; it had %v", s, stamp, m.h[s])
		m.h[s] = append(m.h[s][:0], version{m.writes, stamp, true})
	}
	m.durable = m.writes
}

// brownout takes the power from one holder. It is there again soon, without what was
// not synced.
func (m *model) brownout() {
	m.calm()
	all := m.journals.Holders()
	h := all[m.rng.IntN(len(all))]
	m.journals.PowerOff(h)
	time.Sleep(time.Duration(1000+m.rng.IntN(2000)) * time.Millisecond)
	m.journals.Start(h)
	if m.rng.IntN(2) == 0 {
		m.flush()
		m.blackout()
	} else {
		m.takeover()
	}
}

// weather makes calls fail, get lost and take long, until it is calm.
func (m *model) weather() {
	m.calm()
	var mu sync.Mutex
	rng := rand.New(rand.NewPCG(m.rng.Uint64(), 1))
	chance := func(percent int) bool {
		mu.Lock()
		defer mu.Unlock()
		return rng.IntN(100) < percent
	}
	unavailable := func(percent int) error {
		if chance(percent) {
			return store.Errorf(store.KindUnavailable, "test", "bad weather")
		}
		return nil
	}
	var journal, rows, blobs, slow int
	switch m.rng.IntN(5) {
	case 0:
		journal = 10
	case 1:
		rows = 30
	case 2:
		blobs = 30
	case 3:
		slow = 1 + m.rng.IntN(6)
	case 4:
		all := m.journals.Holders()
		for range 1 + m.rng.IntN(2) {
			m.journals.Kill(all[m.rng.IntN(len(all))])
		}
	}
	m.journals.SetFaults(func(h uint32, call string) (f memstore.JournalFault) {
		f.Err = unavailable(journal)
		f.DropReply = chance(journal / 4)
		if int(h) == slow {
			f.Delay = 3 * time.Second
		}
		return f
	})
	m.store.SetFaults(func(call string) (before, after error) {
		switch call {
		case "do", "ask":
			if chance(rows / 2) {
				after = store.Errorf(store.KindTimeout, "test", "bad weather")
			}
			return unavailable(rows), after
		}
		return unavailable(blobs), nil
	})
}

func (m *model) calm() {
	m.journals.SetFaults(nil)
	m.store.SetFaults(nil)
	for _, h := range m.journals.Holders() {
		m.journals.Start(h)
	}
}
