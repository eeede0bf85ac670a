package export

import (
	"fmt"
	"net/netip"
	"sync"

	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/store"
)

// mostSpecific returns the rules of the smallest network that contains a client.
func mostSpecific(rules []Rule, client netip.Addr) (found []Rule) {
	for _, r := range rules {
		switch {
		case !r.Network.Contains(client):
		case len(found) == 0 || r.Network.Bits() > found[0].Network.Bits():
			found = []Rule{r}
		case r.Network.Bits() == found[0].Network.Bits():
			found = append(found, r)
		}
	}
	return found
}

// limit reduces a mount that the policy allows to the rules of its client's network, if it has any. A
// policy adds up its Allow statements, so it cannot say that itself. limit never adds a right.
func limit(m *guard.Mount, rules []Rule) error {
	allowed := len(rules) == 0
	for _, r := range rules {
		if r.AccessPoint != "" && r.AccessPoint != m.AccessPoint {
			continue
		}
		allowed = true
		m.ReadOnly = m.ReadOnly || r.ReadOnly
		m.Squash = m.Squash || !r.Root
	}
	if allowed {
		return nil
	}
	return &store.Error{
		Op: "mount " + m.Filesystem, Kind: store.KindDenied,
		Err:  fmt.Errorf("the client's most specific network is %s, which may mount only its access points", rules[0].Network),
		Hint: "`cairn fs nfs show NAME` lists them",
	}
}

// ruleCache has the rules of each exported filesystem, at the version that was last asked for.
type ruleCache struct {
	byFilesystem sync.Map // store.NS to cachedRules
}

type cachedRules struct {
	of    *guard.Resource
	rules []Rule
}

func (c *ruleCache) of(r *guard.Resource, region string) ([]Rule, error) {
	value, _ := c.byFilesystem.Load(r.NS)
	if cached, ok := value.(cachedRules); ok && cached.of == r {
		return cached.rules, nil
	}
	p, err := ReadPolicy(r.Filesystem, r.Decoded(), region)
	if err != nil {
		return nil, err
	}
	c.byFilesystem.Store(r.NS, cachedRules{r, p.Rules})
	return p.Rules, nil
}
