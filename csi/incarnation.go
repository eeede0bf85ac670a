package csi

import (
	"fmt"
	"hash/fnv"
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/client"
)

// A node's name can pass to another machine while the first is only frozen. So the driver reserves
// and maps volumes as an incarnation: the name, and a digest of this boot of this machine.

// incarnationMark separates the two. No name of a Kubernetes node contains it.
const incarnationMark = "_csi-"

// DriverVariable is set in the environment of the commands that the driver runs.
const DriverVariable = "_CAIRN_CSI"

// IsIncarnation reports whether a host's name is one that only the driver may map volumes as.
func IsIncarnation(host string) bool { return strings.Contains(host, incarnationMark) }

// newIncarnation returns the same name to every driver process with this directory until the
// machine restarts. The directory tells apart the nodes that share a kernel.
func newIncarnation(node, dir string) (string, error) {
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return "", err
	}
	var st unix.Stat_t
	if err := unix.Stat(dir, &st); err != nil {
		return "", &os.PathError{Op: "stat", Path: dir, Err: err}
	}
	return node + incarnationMark + digest(fmt.Sprintf("%s %s %d %d", boot, dir, st.Dev, st.Ino))[:12], nil
}

// nodeOf returns the Kubernetes node of a host in a reservation.
func nodeOf(host string) string {
	node, _, _ := strings.Cut(host, incarnationMark)
	return node
}

// keyState is what the two lowest bits of a reservation key say. The others are a hash of the host.
type keyState uint64

// The numbers are stored.
const (
	keyFormatting  keyState = 0 // the volume holds nothing but what mkfs has written
	keyInUse       keyState = 1
	keyIdle        keyState = 2 // of a node's plain name
	keyInUseByName keyState = 3 // of a node's plain name, as release 0.2.0 used volumes
	keyForeign     keyState = 4 // the key is not the driver's
)

func keyOf(host string, state keyState) string {
	hash := fnv.New64a()
	hash.Write([]byte(host))
	return fmt.Sprintf("%#x", hash.Sum64()&^3|uint64(state))
}

func stateOf(r client.Registrant) keyState {
	for state := range keyForeign {
		if r.Key == keyOf(r.Host, state) {
			return state
		}
	}
	return keyForeign
}

func inUse(r client.Registrant) bool { return r.Holds && stateOf(r) != keyIdle }

// unfinished reports whether a driver has begun to format a volume, and nobody else has had access since.
func unfinished(r *client.Reservations) bool {
	return r.Type == exclusive && slices.ContainsFunc(r.Hosts, func(h client.Registrant) bool {
		return h.Holds && stateOf(h) == keyFormatting
	})
}

// registrant returns a host's entry, or the zero value.
func registrant(r *client.Reservations, host string) client.Registrant {
	if i := slices.IndexFunc(r.Hosts, func(h client.Registrant) bool { return h.Host == host }); i >= 0 {
		return r.Hosts[i]
	}
	return client.Registrant{}
}
