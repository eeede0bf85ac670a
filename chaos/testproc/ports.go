package testproc

import (
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
)

// Ports are taken from below the range that the kernel gives to outgoing
// connections, so that none is lost to one while its node is down.
const firstPort, lastPort = 10000, 30000

// given are the ports that clusters of this process have, whose nodes may be down.
var given struct {
	sync.Mutex
	ports map[int]bool
}

// freePorts returns n ports of loopback that nobody listens on. None is returned
// twice.
func freePorts(n int) ([]int, error) {
	given.Lock()
	defer given.Unlock()
	if given.ports == nil {
		given.ports = map[int]bool{}
	}
	var ports []int
	for tries := 0; tries < 100*n; tries++ {
		p := firstPort + rand.IntN(lastPort-firstPort)
		if given.ports[p] {
			continue
		}
		l, err := net.Listen("tcp", loopback(p))
		if err != nil {
			continue
		}
		given.ports[p] = true
		if ports = append(ports, p); l.Close() == nil && len(ports) == n {
			return ports, nil
		}
	}
	return nil, fmt.Errorf("no %d free ports between %d and %d", n, firstPort, lastPort)
}

func loopback(port int) string { return fmt.Sprintf("127.0.0.1:%d", port) }
