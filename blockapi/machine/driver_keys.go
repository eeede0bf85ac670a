package machine

import "hash/fnv"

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

// podHost returns a host on which the CSI driver uses or formats the volume, or "".
func (r *Reservations) podHost() string {
	for _, h := range r.Hosts {
		if r.Holds(h.Host) && h.OfDriver() && !h.Idle() {
			return h.Host
		}
	}
	return ""
}
