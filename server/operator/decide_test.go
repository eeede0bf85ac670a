package operator

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// parsePods makes the pods p0, p1 and so on from one word each. The letters are r for ready, u for
// up, k for ok to stop, l for leaving and o for outdated.
func parsePods(words string) (pods []pod) {
	for i, w := range strings.Fields(words) {
		has := func(letter string) bool { return strings.Contains(w, letter) }
		pods = append(pods, pod{
			name: fmt.Sprint("p", i), ready: has("r"), up: has("u"), okToStop: has("k"), leaving: has("l"), outdated: has("o"), reason: "backfill",
		})
	}
	return pods
}

func TestStoppablePods(t *testing.T) {
	for _, c := range []struct{ name, pods, want string }{
		{"healthy", "ruk ruk ruk", "p0 p1 p2"},
		{"the cluster does not respond", "r r r", ""},
		{"the zone of a node that is down", "- ruk ru ru", "p1"},
		{"a leaving node still counts as up in the answers", "rukl ruk ruk", ""},
		{"a pod that terminates on a lost host", "l ruk ru ru", "p1"},
		{"no budget protects a starting node that the answers count on", "uk ruk ruk", ""},
	} {
		require.Equal(t, c.want, strings.Join(stoppablePods(parsePods(c.pods)), " "), c.name)
	}
}

func TestNextToReplace(t *testing.T) {
	for _, c := range []struct{ name, pods, next, waiting string }{
		{name: "nothing is outdated", pods: "ruk - ruk"},
		{name: "the last pod goes first", pods: "ruko ruko ruko", next: "p2"},
		{name: "one that is ok goes before one that is not", pods: "ruko ruo ruk", next: "p0"},
		{name: "none is ok", pods: "ruo ruo ruk", waiting: "p1 is not ok to stop: backfill"},
		{name: "one at a time", pods: "ruko ruko rukol", waiting: "the pod p2 is not ready"},
		{name: "the last one is not back", pods: "ruko ruko", waiting: "only 2 of 3 pods exist"},
		{name: "an updated pod is starting", pods: "ruko ruko u", waiting: "the pod p2 is not ready"},
		{name: "an updated pod fails", pods: "ruko ruko -", waiting: "the updated pod p2 is not ready"},
		{name: "a failing revision does not spread", pods: "ruo o -", waiting: "the updated pod p2 is not ready"},
		{name: "a pod that is down goes at once", pods: "o ruo ruo", next: "p0"},
		{name: "an updated pod waits for a quorum", pods: "o o -", next: "p1"},
		{name: "a starting node is still needed", pods: "uo ruko ruko", waiting: "the pod p0 is not ready"},
		{name: "a starting node is not needed", pods: "uko ruko ruko", next: "p0"},
	} {
		next, waiting := nextToReplace(parsePods(c.pods), 3)
		name := ""
		if next != nil {
			name = next.name
		}
		require.Equal(t, []string{c.next, c.waiting}, []string{name, waiting}, c.name)
	}
}
