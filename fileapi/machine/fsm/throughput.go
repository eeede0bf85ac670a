package fsm

import "github.com/cairn-storage/cairn/fileapi/machine"

// How much may be read and written of a filesystem in a second is decided here for all nodes
// together. A node lets a little through first and says afterwards how much that was, and is
// told how long the next has to wait. So who stays below the limit waits for nothing, what is
// not used need not be given back, and a node that dies takes with it what it has not said yet.
//
// What is spent is taken at once, into debt if need be, and a debt is paid by the time that
// passes. So all nodes together get what there is, whoever is faster, and over time it is exact.

// untilPaid returns how many milliseconds a rate takes to pay the debt of a level.
func untilPaid(level int64, rate uint64) uint64 {
	if level >= 0 {
		return 0
	}
	debt := uint64(-level)
	return debt/rate*1000 + (debt%rate*1000+rate-1)/rate
}

func applySpend(x *machine.Spend, c *change) (machine.Wirer, error) {
	if _, err := c.filesystem(); err != nil {
		return nil, err
	}
	root, err := c.dir(machine.Root)
	if err != nil {
		return nil, err
	}
	r := machine.RatesOf(root.Below.Sane().Bytes, x.Provisioned)
	m, err := c.meter()
	if err != nil {
		return nil, err
	}
	m.Rise(&r, c.at)
	n := int64(x.Large + x.Small)
	m.Level, m.Small, m.Spent = m.Level-n, m.Small-int64(x.Small), m.Spent+uint64(n)
	out := &machine.Allowance{Large: untilPaid(m.Level, r.Burst), Ahead: r.Burst / machine.Slack}
	if x.Provisioned == 0 {
		m.Credits -= n
		out.Large = max(out.Large, untilPaid(m.Credits, r.Sure))
		out.Ahead = min(out.Ahead, uint64(max(m.Credits, int64(r.Sure/machine.Slack))))
	}
	out.Small = min(out.Large, untilPaid(m.Small, r.Sure/2))
	c.put(machine.ColMeter, machine.Root, nil, m)
	return out, nil
}

// meter returns what is known of the filesystem's throughput. One that was never limited has all
// its credits.
func (v view) meter() (*machine.Meter, error) {
	m, err := load[machine.Meter](v, machine.ColMeter, machine.Root, nil, "meter row")
	if m == nil {
		m = &machine.Meter{Credits: machine.LeastCredits}
	}
	return m, err
}

func readLoad(_ *machine.AskLoad, v view) (machine.Wirer, error) {
	root, err := v.inode(machine.Root)
	if err == nil {
		root.Below, err = v.usageBelow(root)
	}
	if err != nil {
		return nil, err
	}
	f, err := load[fsRec](v, machine.ColFS, machine.Root, nil, "filesystem row")
	if err != nil {
		return nil, err
	}
	m, err := v.meter()
	if err != nil {
		return nil, err
	}
	return &machine.Load{Meter: *m, Data: root.Below.Bytes, Mounts: f.sessions}, nil
}
