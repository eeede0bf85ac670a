package operator

import (
	"fmt"
	"slices"
)

// pod is a pod as Kubernetes and Cairn see it. Its node has the same name.
type pod struct {
	name, uid string
	ready     bool
	leaving   bool // it is terminating, or its eviction has been granted
	outdated  bool

	up       bool   // its node responds to the cluster
	okToStop bool   // false if unknown
	reason   string // why it is not
}

// stoppablePods returns the pods of which any one may be evicted.
func stoppablePods(pods []pod) (names []string) {
	// ok-to-stop counts on a node that is up, but one that is leaving or not ready can go at any
	// time. It does account for a pod on a lost host, which can be terminating for ever.
	if slices.ContainsFunc(pods, func(p pod) bool { return p.up && (p.leaving || !p.ready) }) {
		return nil
	}
	for _, p := range pods {
		if p.ready && p.okToStop && !p.leaving {
			names = append(names, p.name)
		}
	}
	return names
}

// nextToReplace returns the outdated pod to evict now, or why the upgrade waits. It returns
// neither if no pod is outdated.
func nextToReplace(pods []pod, replicas int) (next *pod, waiting string) {
	find := func(match func(pod) bool) *pod {
		for i, p := range slices.Backward(pods) {
			if match(p) {
				return &pods[i]
			}
		}
		return nil
	}
	outdated := find(func(p pod) bool { return p.outdated })
	if outdated == nil {
		return nil, ""
	}
	// The new revision may be broken, and must not spread to pods that are down only for a moment.
	// If no pod is ready, an updated pod may be waiting for the others instead.
	failing := find(func(p pod) bool { return !p.outdated && !p.ready && !p.up })
	if failing != nil && slices.ContainsFunc(pods, func(p pod) bool { return p.ready }) {
		return nil, fmt.Sprintf("the updated pod %s is not ready", failing.name)
	}
	// A node that is up has a vote before its pod is ready.
	if p := find(func(p pod) bool { return p.outdated && !p.ready && !p.leaving && (!p.up || p.okToStop) }); p != nil {
		return p, ""
	}
	if p := find(func(p pod) bool { return !p.ready || p.leaving }); p != nil {
		return nil, fmt.Sprintf("the pod %s is not ready", p.name)
	}
	if len(pods) < replicas {
		return nil, fmt.Sprintf("only %d of %d pods exist", len(pods), replicas)
	}
	if p := find(func(p pod) bool { return p.outdated && p.okToStop }); p != nil {
		return p, ""
	}
	return nil, fmt.Sprintf("%s is not ok to stop: %s", outdated.name, outdated.reason)
}
