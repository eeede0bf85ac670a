package csi

import (
	"context"
	"fmt"
	"hash/fnv"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/cairn-storage/cairn/client"
)

// A node reserves a block volume before it maps it, and Cairn rejects the requests of all others.
//
// A reservation is never released, because a fenced node that still runs could then write again.
// A node that is done changes its key to an idle one instead, which any node may preempt at once.
// Preempting names the key, so it fails if the holder has changed since it was looked at.
const (
	exclusive = "exclusive-access"
	shared    = "exclusive-access-all-registrants"
)

// A mapping probes the cluster every second, and takes up to 3 seconds to leave a failed Cairn node.
const (
	firstLook = 1500 * time.Millisecond
	lostAfter = 5 * time.Second
)

// keyOf returns a node's reservation key.
func keyOf(node string, active bool) string {
	hash := fnv.New64a()
	hash.Write([]byte(node))
	key := hash.Sum64()&^3 | 2
	if active {
		key |= 1
	}
	return fmt.Sprintf("%#x", key)
}

func isIdle(r client.Registrant) bool { return r.Key == keyOf(r.Host, false) }

func inUse(r client.Registrant) bool { return r.Holds && !isIdle(r) }

// registrant returns this node's entry, or the zero value.
func (n *node) registrant(r *client.Reservations) client.Registrant {
	if i := slices.IndexFunc(r.Hosts, func(h client.Registrant) bool { return h.Host == n.ID }); i >= 0 {
		return r.Hosts[i]
	}
	return client.Registrant{}
}

// reserve makes this node a holder of a reservation of type want. It starts from the state r, which
// was read after the time asked.
func (n *node) reserve(ctx context.Context, volume, want string, r *client.Reservations, asked time.Time) error {
	var rivals []client.Registrant
	for _, h := range r.Hosts {
		if h.Host == n.ID || !inUse(h) || want == shared && r.Type == shared {
			continue
		}
		if h.Key != keyOf(h.Host, true) {
			return status.Errorf(codes.FailedPrecondition, "the host %s, which is no node of this driver, has reserved the volume; see `cairn volume reserve %s`", h.Host, volume)
		}
		rivals = append(rivals, h)
	}
	key, now := keyOf(n.ID, true), r
	var err error
	step := func(action, with, other string) {
		if err == nil {
			now, err = n.api.UpdateReservations(ctx, volume, client.ReservationRequest{Action: action, Host: n.ID, Key: with, OtherKey: other, Type: want})
		}
	}
	// This comes before the wait. If a Cairn node was lost too, it takes the seconds of its failover.
	if me := n.registrant(r); me.Key == "" {
		step("register", key, "")
	} else if me.Key != key {
		step("replace", me.Key, key)
	}
	if err == nil {
		err = n.awaitLost(ctx, volume, rivals, asked)
	}
	holder := slices.IndexFunc(r.Hosts, func(h client.Registrant) bool { return h.Holds })
	switch {
	case r.Type == "":
		step("acquire", key, "")
	case r.Type == want && (want == shared || r.Hosts[holder].Host == n.ID):
	case strings.HasSuffix(r.Type, "-all-registrants"):
		step("preempt", key, "0")
	case r.Hosts[holder].Host == n.ID:
		step("preempt", key, key) // changes the type
	default:
		step("preempt", key, r.Hosts[holder].Key)
	}
	if client.IsKind(err, client.KindConflict) || err == nil && (now.Type != want || !inUse(n.registrant(now))) {
		return status.Errorf(codes.Aborted, "another node has just reserved the volume %s", volume)
	}
	if err != nil {
		return err
	}
	for _, h := range rivals {
		n.log.Warn("fenced a lost node", "volume", volume, "node", h.Host)
	}
	for _, h := range now.Hosts { // there is room for only 64
		if isIdle(h) || !h.Holds {
			if step("preempt", key, h.Key); client.IsKind(err, client.KindConflict) {
				err = nil
			}
		}
	}
	return err
}

// awaitLost returns nil if all rivals are lost: the orchestrator says so, or they stay silent.
func (n *node) awaitLost(ctx context.Context, volume string, rivals []client.Registrant, since time.Time) error {
	var watched []string
	for _, h := range rivals {
		if n.Lost == nil || !n.Lost(ctx, h.Host) {
			watched = append(watched, h.Host)
		}
	}
	if len(watched) == 0 {
		return nil
	}
	for _, after := range []time.Duration{firstLook, lostAfter} {
		if err := sleep(ctx, time.Until(since.Add(after))); err != nil {
			return err
		}
		elapsed := time.Since(since)
		v, err := n.api.GetVolume(ctx, volume)
		if err != nil {
			return err
		}
		for _, host := range watched {
			if age, heard := v.Probes[host]; heard && age.Duration() < elapsed {
				return status.Errorf(codes.FailedPrecondition, "the node %s is using the volume %s; it can move when the pods there have stopped", host, volume)
			}
		}
	}
	return nil
}

// release marks a volume as unused by this node.
func (n *node) release(ctx context.Context, volume string) error {
	r, err := n.api.GetReservations(ctx, volume)
	if err != nil {
		return ignoreNotFound(err)
	}
	me := n.registrant(r)
	if me.Key != keyOf(n.ID, true) {
		return nil
	}
	_, err = n.api.UpdateReservations(ctx, volume, client.ReservationRequest{Action: "replace", Host: n.ID, Key: me.Key, OtherKey: keyOf(n.ID, false)})
	return ignoreNotFound(err)
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}
