package host

import (
	"maps"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/blockapi/catalog"
)

const (
	// probeMemory is how long a probe is remembered at least.
	probeMemory = time.Minute
	// maxProbers bounds the hosts that are remembered for one volume.
	maxProbers = 256
)

// probes records when each host last asked this process about a volume. A connection cannot tell
// that: it outlives its host by a minute, and a load balancer may send probes to another node.
type probes struct {
	mu     sync.Mutex
	last   map[catalog.VolumeID]map[string]time.Time
	pruned time.Time
}

func (p *probes) note(id catalog.VolumeID, host string) {
	now := time.Now()
	p.mu.Lock()
	defer p.mu.Unlock()
	if now.Sub(p.pruned) > probeMemory {
		p.pruned = now
		maps.DeleteFunc(p.last, func(_ catalog.VolumeID, hosts map[string]time.Time) bool {
			maps.DeleteFunc(hosts, func(_ string, at time.Time) bool { return now.Sub(at) > probeMemory })
			return len(hosts) == 0
		})
	}
	if p.last == nil {
		p.last = map[catalog.VolumeID]map[string]time.Time{}
	}
	if p.last[id] == nil {
		p.last[id] = map[string]time.Time{}
	}
	if _, known := p.last[id][host]; known || len(p.last[id]) < maxProbers {
		p.last[id][host] = now
	}
}

// ages returns the time since each host's last probe of a volume.
func (p *probes) ages(id catalog.VolumeID) map[string]time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	ages := map[string]time.Duration{}
	for host, at := range p.last[id] {
		ages[host] = time.Since(at)
	}
	return ages
}
