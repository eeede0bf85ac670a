package requestmetrics

import (
	"context"
	"maps"
	"time"

	"github.com/cairn-storage/cairn/internal/tally"
)

// Recent is the requests that a filter has matched in a span of time.
type Recent struct {
	Owner, Bucket, Filter string

	Requests                   [len(kindNames)]uint64 // by [Kind]
	ClientErrors, ServerErrors uint64
	Received, Sent             tally.Tally // bytes, of those that had a body
	Took                       tally.Tally // milliseconds, of all
}

func (n *Recent) add(r *Request) {
	n.Requests[r.Kind]++
	switch r.Status / 100 {
	case 4:
		n.ClientErrors++
	case 5:
		n.ServerErrors++
	}
	if r.Received > 0 {
		n.Received.Add(tally.Of(float64(r.Received)))
	}
	if r.Sent > 0 {
		n.Sent.Add(tally.Of(float64(r.Sent)))
	}
	n.Took.Add(tally.Of(float64(r.Took) / float64(time.Millisecond)))
}

// Take returns the filters that have matched requests since the last call. It also makes room
// where filters were deleted, as a scrape does.
func (c *Counter) Take(ctx context.Context) (all []Recent) {
	c.mu.Lock()
	filters := maps.Clone(c.filters)
	for _, n := range filters {
		if r := n.recent; r.Took.Count > 0 {
			all, n.recent = append(all, r), Recent{Owner: r.Owner, Bucket: r.Bucket, Filter: r.Filter}
		}
	}
	c.mu.Unlock()
	for id, n := range filters {
		c.forgetDeleted(ctx, id, n)
	}
	return all
}
