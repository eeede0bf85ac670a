package machine

import (
	"hash/fnv"
	"strings"
)

// IsIncarnation reports whether a host is one boot of a node of the CSI driver. It has access only
// while it holds the reservation, so that it stays fenced when that is released or cleared.
func IsIncarnation(host string) bool { return strings.Contains(host, "_csi-") }

// A reservation key of the CSI driver is a hash of the host with a state in the two lowest bits;
// see csi/incarnation.go.
const (
	driverStates = 3
	driverIdle   = 2
)

// OfDriver reports whether the CSI driver has registered the host.
func (h Registrant) OfDriver() bool {
	hash := fnv.New64a()
	hash.Write([]byte(h.Host))
	return h.Key&^driverStates == hash.Sum64()&^driverStates
}

// Idle reports whether the CSI driver has left the registration after the last pod.
func (h Registrant) Idle() bool { return h.OfDriver() && h.Key&driverStates == driverIdle }

// PodHost returns a host on which the CSI driver uses or formats the volume, or "".
func (r *Reservations) PodHost() string {
	for _, h := range r.Hosts {
		if r.Holds(h.Host) && h.OfDriver() && !h.Idle() {
			return h.Host
		}
	}
	return ""
}

// driverReserve is a [Reserve] of the CSI driver that also sets [Reservations.LastPod].
type driverReserve struct{ Reserve }

func (x *driverReserve) apply(c *change) (wirer, error) {
	return x.applyWith(c, func(r *Reservations) error {
		next := r.Generation + 1 // also for ReserveAcquire, which does not count by itself
		err := x.change(r)
		if err == nil && r.PodHost() != "" {
			r.Generation = next
			r.LastPod = next
		}
		return err
	})
}
