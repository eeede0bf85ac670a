package intent

import (
	"context"

	"github.com/cairn-storage/cairn/store"
)

const (
	// singleRounds is how many missing rows are fetched one by one before a query is rehearsed.
	singleRounds = 2
	// slack is how many rows a query gets behind those that its rehearsal read, in case the last has gone.
	slack = 4
	// doubts is how often a query is repeated after an error that may come from a change in between.
	doubts = 3
)

// Ask answers a query of the machine, in however many ranges its rows are. Its key must have [KeySize] bytes.
func (p *Protocol) Ask(ctx context.Context, call store.Call, query []byte) ([]byte, error) {
	reply, err := call.Send(ctx, call.Key, query)
	if !store.Is(err, store.KindConflict) {
		return reply, err
	}
	c := p.newCaller(ctx, call)
	defer c.close()
	var needs []span
	var fetched pages
	for round, doubted := 0, 0; ; {
		var m missing
		var l locked
		switch {
		case details(err, reasonMissing, &m):
			needs, err = append(needs, m.certain()), nil
			round++
			if round > singleRounds || m.hi != after(m.lo) {
				needs, err = c.rehearseQuery(query, needs, fetched)
			}
		case metLock(err, &l):
			err = c.await(&l)
		case store.ReasonOf(err) == reasonAborted:
			err = nil
		case err != nil && len(needs) > 0 && doubted < doubts && p.Dangling(err):
			doubted, err = doubted+1, nil
		default:
			return reply, err
		}
		if err != nil {
			return nil, err
		}
		x := &withRows{query: query}
		err = c.fetch(&x.pages, askRows{spans: needs, ahead: slack, instant: true})
		if err == nil {
			fetched = x.pages
			reply, err = call.Send(ctx, call.Key, message(queryWithRows, x))
		}
	}
}

// rehearseQuery adds the spans that a query needs. It does not read the rows again that the query last had.
func (c *caller) rehearseQuery(query []byte, needs []span, fetched pages) ([]span, error) {
	var home described
	if err := c.ask(string(c.call.Key), queryRange, &askRange{}, &home); err != nil {
		return nil, err
	}
	r := &rehearsal{caller: c, home: home.interval, known: &fetched}
	more, err := r.needed(nil, func(t *Txn) { _, _ = c.p.Answer(t, query) })
	return joined(append(needs, more...)), err
}
