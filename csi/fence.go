package csi

import (
	"context"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/retry"
)

// A node reserves a block volume before it maps it, and Cairn rejects the requests of all others.
//
// A reservation is never released, because a fenced node that still runs could then write again.
// A node that is done passes it to its plain name with an idle key, which any node may preempt
// at once. Preempting names the key, so it fails if the holder has changed since it was looked at.
const (
	exclusive = "exclusive-access"
	shared    = "exclusive-access-all-registrants"
)

// A mapping probes the cluster every second, and takes up to 3 seconds to leave a failed Cairn node.
const (
	firstLook = 1500 * time.Millisecond
	lostAfter = 5 * time.Second
	// unansweredPatience is about as long as the cluster takes to declare a Cairn node down.
	unansweredPatience = 10 * time.Second
)

// steps changes a volume's reservations as one host. After a step has failed, the others do nothing.
type steps struct {
	api          *client.Client
	volume, host string
	kind         string // the type of reservation

	state *client.Reservations // after the last step
	err   error
}

func (s *steps) do(ctx context.Context, action, key, otherKey string) {
	if s.err != nil {
		return
	}
	req := client.ReservationRequest{Action: action, Host: s.host, Key: key, OtherKey: otherKey, Type: s.kind}
	state, err := s.api.UpdateReservations(ctx, s.volume, req)
	s.err = err
	if err == nil {
		s.state = state
	}
}

// register gives the host a key, whether it has one or not. As with every step, the volume has
// an owner that responds afterwards, or none.
func (s *steps) register(ctx context.Context, key string) {
	if old := registrant(s.state, s.host).Key; old != "" && old != key {
		s.do(ctx, "replace", old, key)
		return
	}
	s.do(ctx, "register", key, "")
}

// reserve makes this incarnation a holder of a reservation of type want. It starts from the state r,
// and inherits an unfinished mkfs from the holder.
func (n *node) reserve(ctx context.Context, volume, want string, r *client.Reservations) (*client.Reservations, error) {
	rivals, err := n.rivals(volume, want, r)
	if err != nil {
		return nil, err
	}
	key := keyOf(n.incarnation, keyInUse)
	if want == exclusive && unfinished(r) {
		key = keyOf(n.incarnation, keyFormatting)
	}
	s := &steps{api: n.api, volume: volume, host: n.incarnation, kind: want, state: r}
	// This comes before the wait. If a Cairn node was lost too, it lasts until the failover has ended.
	// Until then the cluster may not hear a rival that lives.
	s.register(ctx, key)
	if s.err == nil {
		s.err = n.awaitLost(ctx, volume, rivals, time.Now())
	}
	holder := slices.IndexFunc(r.Hosts, func(h client.Registrant) bool { return h.Holds })
	switch {
	case r.Type == "":
		s.do(ctx, "acquire", key, "")
	case r.Type == want && (want == shared || r.Hosts[holder].Host == s.host):
	case strings.HasSuffix(r.Type, "-all-registrants"):
		s.do(ctx, "preempt", key, "0")
	case r.Hosts[holder].Host == s.host:
		s.do(ctx, "preempt", key, key) // changes the type
	default:
		s.do(ctx, "preempt", key, r.Hosts[holder].Key)
	}
	if client.IsKind(s.err, client.KindConflict) || s.err == nil && (s.state.Type != want || !inUse(registrant(s.state, s.host))) {
		return nil, status.Errorf(codes.Aborted, "another node has just reserved the volume %s", volume)
	}
	if s.err != nil {
		return nil, s.err
	}
	for _, host := range rivals {
		n.log.Warn("fenced a lost node", "volume", volume, "host", host)
	}
	for _, h := range s.state.Hosts { // there is room for only 64
		if !inUse(h) {
			s.do(ctx, "preempt", key, h.Key)
		}
		if client.IsKind(s.err, client.KindConflict) {
			s.err = nil
		}
	}
	return s.state, s.err
}

// rivals returns the hosts that must be fenced before this incarnation gets a reservation.
func (n *node) rivals(volume, want string, r *client.Reservations) (hosts []string, err error) {
	for _, h := range r.Hosts {
		if h.Host == n.incarnation || !inUse(h) || want == shared && r.Type == shared {
			continue
		}
		if stateOf(h) == keyForeign {
			return nil, status.Errorf(codes.FailedPrecondition, "the host %s, which is no node of this driver, has reserved the volume; see `cairn volume reserve %s`", h.Host, volume)
		}
		hosts = append(hosts, h.Host)
	}
	return hosts, nil
}

// checkNoOtherUser fails while somebody may be using a volume without the driver. It starts from the
// state v, and waits a while for Cairn nodes that do not answer and for mappings that may reconnect.
func checkNoOtherUser(ctx context.Context, api *client.Client, v *client.Volume, r *client.Reservations) error {
	if slices.ContainsFunc(r.Hosts, inUse) {
		return nil // the reservation keeps them out
	}
	for end := time.Now().Add(lostAfter + unansweredPatience); ; {
		err := otherUser(v, r)
		if status.Code(err) != codes.Unavailable || !time.Now().Before(end) {
			return err
		}
		if err := retry.Sleep(ctx, time.Second/2); err != nil {
			return err
		}
		v, err = api.GetVolume(ctx, v.ID)
		if err != nil {
			return err
		}
	}
}

// otherUser is one look of checkNoOtherUser. Hosts that are fenced do not count.
func otherUser(v *client.Volume, r *client.Reservations) error {
	hasAccess := func(host string) bool { return r.Type == "" || registrant(r, host).Holds }
	for _, c := range v.Connections {
		switch {
		case c.Address == "" || !hasAccess(c.Host):
		case IsIncarnation(c.Host): // it is fenced, but its pods still run
			return status.Errorf(codes.FailedPrecondition, "the node %s still maps the volume %s, which is no longer reserved; delete the pods that use it there", nodeOf(c.Host), v.ID)
		default:
			return status.Errorf(codes.FailedPrecondition, "the host %s uses the volume %s outside Kubernetes, from %s; unmap it there", c.Host, v.ID, c.Address)
		}
	}
	for host, age := range v.Probes {
		if age.Duration() < lostAfter && hasAccess(host) {
			return status.Errorf(codes.Unavailable, "the host %s is connecting to the volume %s outside Kubernetes; unmap it there", host, v.ID)
		}
	}
	if v.ServingNode != "" && len(v.Unanswered) > 0 {
		return status.Errorf(codes.Unavailable, "the volume %s may be in use through the Cairn node %s, which does not answer; see `cairn status`", v.ID, v.Unanswered[0])
	}
	return nil
}

// checkDeletable fails while a volume may be in use. It asks for the same evidence as a takeover.
func checkDeletable(ctx context.Context, api *client.Client, v *client.Volume, r *client.Reservations) error {
	if err := checkNoOtherUser(ctx, api, v, r); err != nil {
		return err
	}
	var holders []string
	for _, h := range r.Hosts {
		if inUse(h) {
			holders = append(holders, h.Host)
		}
	}
	if err := awaitSilence(ctx, api, v.ID, holders, time.Now()); err != nil {
		return err
	}
	now, err := api.GetReservations(ctx, v.ID)
	if err == nil && now.Generation != r.Generation {
		return status.Errorf(codes.Aborted, "the reservation of the volume %s has just changed; the deletion will be retried", v.ID)
	}
	return err
}

// awaitLost returns nil if all rivals are lost: an operator has declared it, or they are silent.
func (n *node) awaitLost(ctx context.Context, volume string, rivals []string, since time.Time) error {
	watched := slices.DeleteFunc(slices.Clone(rivals), func(host string) bool {
		return n.Lost != nil && n.Lost(ctx, nodeOf(host))
	})
	return awaitSilence(ctx, n.api, volume, watched, since)
}

// awaitSilence returns nil if the cluster does not hear from some hosts for [lostAfter]. That takes
// an answer from the volume's owner, which sees every write.
func awaitSilence(ctx context.Context, api *client.Client, volume string, watched []string, since time.Time) error {
	if len(watched) == 0 {
		return nil
	}
	// An owner that has just taken over needs a moment to hear from them.
	wait := firstLook
	for {
		if err := retry.Sleep(ctx, wait); err != nil {
			return err
		}
		elapsed := time.Since(since)
		v, err := api.GetVolume(ctx, volume)
		if err != nil {
			return err
		}
		for _, host := range watched {
			if age, heard := v.Probes[host]; heard && age.Duration() < elapsed {
				return status.Errorf(codes.FailedPrecondition, "the node %s is using the volume %s; stop the pods there first", nodeOf(host), volume)
			}
		}
		switch {
		case elapsed < lostAfter:
			wait = time.Until(since.Add(lostAfter))
		case len(v.Unanswered) == 0:
			return nil
		case elapsed < lostAfter+unansweredPatience:
			wait = time.Second
		default:
			return status.Errorf(codes.Unavailable, "the node %s may be using the volume %s through the Cairn node %s, which does not answer; see `cairn status`",
				nodeOf(watched[0]), volume, v.Unanswered[0])
		}
	}
}

// setKey changes the state of this incarnation's key.
func (n *node) setKey(ctx context.Context, volume string, from, to keyState) error {
	_, err := n.api.UpdateReservations(ctx, volume, client.ReservationRequest{
		Action: "replace", Host: n.incarnation, Key: keyOf(n.incarnation, from), OtherKey: keyOf(n.incarnation, to),
	})
	return err
}

// release ends a host's use of a volume. The reservation of an unfinished mkfs stays: it is the
// evidence that the volume holds nothing else.
func (n *node) release(ctx context.Context, volume, host string) error {
	r, err := n.api.GetReservations(ctx, volume)
	if err != nil {
		return ignoreNotFound(err)
	}
	me := registrant(r, host)
	if me.Key == "" || me.Holds && stateOf(me) != keyInUse && stateOf(me) != keyInUseByName {
		return nil
	}
	last := me.Holds && !slices.ContainsFunc(r.Hosts, func(h client.Registrant) bool { return h.Holds && h.Host != host })
	idle := keyOf(n.ID, keyIdle)
	s := &steps{api: n.api, volume: volume, host: n.ID, kind: r.Type, state: r}
	switch {
	case host == n.ID:
		s.register(ctx, idle)
	case last:
		s.register(ctx, idle)
		s.do(ctx, "preempt", idle, me.Key)
	default:
		s.host = host
		s.do(ctx, "unregister", me.Key, "")
	}
	return ignoreNotFound(s.err)
}
