package promise

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement"
)

// six are three zones of two nodes, of which a1 is impaired.
var six = []Node{
	{Name: "a1", Zone: "a", Impaired: true}, {Name: "a2", Zone: "a"}, {Name: "b1", Zone: "b"}, {Name: "b2", Zone: "b"}, {Name: "c1", Zone: "c"}, {Name: "c2", Zone: "c"},
}

// canned gives fixed responses.
type canned struct {
	line, json         string
	readable, writable int // with up to so many nodes lost
	mayStop            string
}

func (c canned) StatusLine(context.Context) (string, error) { return c.line, nil }
func (c canned) StatusJSON(context.Context) ([]byte, error) { return []byte(c.json), nil }

func (c canned) Without(_ context.Context, nodes []string) (bool, bool, error) {
	return len(nodes) <= c.readable, len(nodes) <= c.writable, nil
}

func (c canned) OKToStop(_ context.Context, node string) (bool, error) { return node == c.mayStop, nil }

func ask(t *testing.T, c canned, source Source, seed uint64) *Promise {
	p, err := Ask(t.Context(), c, source, six, rand.New(rand.NewPCG(seed, 0)))
	require.NoError(t, err)
	return p
}

func TestEveryMarginIsUnderstood(t *testing.T) {
	for want, m := range map[tolerance]placement.Margin{
		{1, 1}: {After: [3]int{3, 1, -1}, Disks: 3},
		{1, 2}: {After: [3]int{4, 2, 0}, Disks: 5},
		{1, 0}: {After: [3]int{2, 0, -1}, Disks: 2},
		{0, 2}: {After: [3]int{2, -1, -1}, Disks: 2},
		{0, 0}: {After: [3]int{0, -1, -1}, Disks: 1},
	} {
		got, err := parseLine("degraded: " + m.String() + " (limited by data)")
		require.NoError(t, err)
		require.Equal(t, want, got, m.String())
	}
}

func TestUnknownWordingIsAnError(t *testing.T) {
	for _, line := range []string{"healthy: survives the loss of a rack", "fine: survives the loss of 1 zone", "",
		"healthy: If a rack fails, it becomes read-only.", "healthy: If one node fails, writes stop."} {
		_, err := parseLine(line)
		require.ErrorIs(t, err, ErrWording, line)
	}
}

func TestLossIsAWholeZoneAndANodeThatAreNotImpaired(t *testing.T) {
	c := canned{line: "healthy: survives the loss of 1 zone and 1 more node; the last of these losses leaves it read-only"}
	seen := map[[3]string]bool{}
	for seed := range uint64(200) {
		p := ask(t, c, StatusLine, seed)
		require.False(t, p.Writes)
		require.Len(t, p.Loss, 3)
		seen[[3]string(slices.Sorted(slices.Values(p.Loss)))] = true
	}
	require.Equal(t, map[[3]string]bool{
		{"a2", "b1", "b2"}: true, {"b1", "b2", "c1"}: true, {"b1", "b2", "c2"}: true,
		{"a2", "c1", "c2"}: true, {"b1", "c1", "c2"}: true, {"b2", "c1", "c2"}: true,
	}, seen)
	require.True(t, ask(t, canned{line: "degraded: survives the loss of 1 zone, no more"}, StatusLine, 0).Writes)
	require.Nil(t, ask(t, canned{line: "degraded: no redundancy, survives no loss"}, StatusLine, 0))
}

func TestJSONPromisesOnlyWhatAllPartsSurvive(t *testing.T) {
	got, err := parseJSON([]byte(`{
		"data": {"margin": "survives the loss of 1 zone, no more", "policies": [
			{"class": "standard", "groups": 8, "survives_zones": 1, "survives_nodes": 0},
			{"class": "standard", "groups": 0},
			{"class": "one-zone", "groups": 8}]},
		"metadata": {"groups": [{"margin": "survives the loss of 2 nodes, not of a zone"}]}}`))
	require.NoError(t, err)
	require.Equal(t, tolerance{nodes: 1}, got, "two nodes may be in two zones")

	got, err = parseJSON([]byte(`{
		"data": {"margin": "survives the loss of 1 zone, no more", "policies": [
			{"class": "standard", "groups": 8, "survives_zones": 1, "survives_nodes": 1}]},
		"metadata": {"groups": [{"margin": "survives the loss of 1 zone and 1 more node"}]}}`))
	require.NoError(t, err)
	require.Equal(t, tolerance{zones: 1}, got, "volume journals limit the data's margin")
}

func TestSmallerLossesIncludeTheOwnerOfAVolume(t *testing.T) {
	nodes := []Node{{Name: "a1", Zone: "a"}, {Name: "a2", Zone: "a", Owner: true}, {Name: "b1", Zone: "b"}, {Name: "b2", Zone: "b"}}
	pairs := map[string]bool{}
	for seed := range uint64(100) {
		if loss := (tolerance{1, 1}).drawWithin(nodes, rand.New(rand.NewPCG(seed, 0))); len(loss) == 2 {
			pairs[loss[0]+loss[1]] = true
		}
	}
	require.Equal(t, map[string]bool{"a2a1": true, "a2b1": true, "a2b2": true}, pairs)
}

func TestPlanAndOKToStopPromiseWhatWasAsked(t *testing.T) {
	const room, full = `{"space": {"usable": 1}}`, `{"space": {"usable": 0}}`
	sizes := map[bool]int{}
	for seed := range uint64(20) {
		p := ask(t, canned{readable: 3, writable: 2}, PlanWithout, seed)
		sizes[p.Writes] = len(p.Loss)
		require.Equal(t, []string{"a2"}, ask(t, canned{json: room, mayStop: "a2"}, OKToStop, seed).Loss)
	}
	require.Equal(t, map[bool]int{false: 3, true: 2}, sizes)
	require.Nil(t, ask(t, canned{}, PlanWithout, 0))
	require.Nil(t, ask(t, canned{json: room, mayStop: "a1"}, OKToStop, 0))
	require.True(t, ask(t, canned{json: room, mayStop: "b1"}, OKToStop, 0).Writes)
	require.False(t, ask(t, canned{json: full, mayStop: "b1"}, OKToStop, 0).Writes)
}

func TestHeadlinePromisesItsLargestLoss(t *testing.T) {
	got, err := parseLine("degraded: If one node fails, the cluster may become read-only. Data stays readable after the loss of 1 zone and 1 more node.")
	require.NoError(t, err)
	require.Equal(t, tolerance{1, 1}, got)
}

func TestUnknownForecastPromisesNothing(t *testing.T) {
	got, err := parseLine("degraded: Zone c is down. It is not known yet whether all data stays readable if one more disk or node fails.")
	require.NoError(t, err)
	require.Zero(t, got)
}
