package nemesis

import (
	"context"
	"errors"
)

// Faults of the network that leave a leader's heartbeats intact.

// packetLimits are the sizes above which packets are dropped. The first also stops TLS handshakes,
// so only old connections work. The second lets them pass.
var packetLimits = []int{1400, 4000}

func (f *Fault) linkCut(ctx context.Context) error {
	w, err := f.prepareWatchOfLeader(ctx)
	if err != nil {
		return err
	}
	leader, other := nodes{f.Victim}, nodes{f.another()}
	f.Say("between the leader %v and %v for %v", leader, other, f.watchTime())
	return severed(leader, other, func() error {
		return severed(other, leader, func() error { return w.run(ctx, f.watchTime()) })
	})
}

func (f *Fault) oneWayLinkCut(ctx context.Context) error {
	w, err := f.prepareWatchOfLeader(ctx)
	if err != nil {
		return err
	}
	leader, other := nodes{f.Victim}, nodes{f.another()}
	f.Say("%v cannot call the leader %v for %v", other, leader, f.watchTime())
	return severed(other, leader, func() error { return w.run(ctx, f.watchTime()) })
}

func (f *Fault) packetSize(ctx context.Context) error {
	return f.dropLargePackets(ctx, func() nodes { return f.allBut(nodes{f.Victim}) })
}

func (f *Fault) linkPacketSize(ctx context.Context) error {
	return f.dropLargePackets(ctx, func() nodes { return nodes{f.another()} })
}

// dropLargePackets filters between a leader and the nodes that choose returns once that is the victim.
func (f *Fault) dropLargePackets(ctx context.Context, choose func() nodes) error {
	w, err := f.prepareWatchOfLeader(ctx)
	if err != nil {
		return err
	}
	others, limit := choose(), oneOf(f, packetLimits...)
	f.Say("packets over %d bytes are dropped between the leader %s and %v for %v", limit, f.Victim.Name, others, f.watchTime())
	err = f.Victim.DropLargePackets(limit, others)
	if err != nil {
		return err
	}
	return errors.Join(w.run(ctx, f.watchTime()), f.Victim.PassLargePackets())
}
