package experience

import (
	"errors"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// seconds is a range of whole seconds, without its end.
type seconds struct{ from, to int }

func (s seconds) has(at int) bool { return s.from <= at && at < s.to }

// scenario is a fault of a minute on two nodes, with one request and one poll of each kind a second.
type scenario struct {
	stream            Stream
	fails, failsAgain seconds
	unready           seconds // of a1
	otherUnready      seconds
	verdict, headline string
}

func (s scenario) record() *Record {
	code := func(unready bool) int {
		if unready {
			return http.StatusServiceUnavailable
		}
		return http.StatusOK
	}
	r := &Record{}
	for second := range 60 {
		at := time.Duration(second) * time.Second
		var err error
		if s.fails.has(second) || s.failsAgain.has(second) {
			err = errors.New("timeout")
		}
		r.AddRequest(s.stream, at, err)
		r.AddReadiness(Readiness{
			Span:  Span{at, at + time.Millisecond},
			Codes: map[string]int{"a1": code(s.unready.has(second)), "b1": code(s.otherUnready.has(second))},
		})
		r.AddStatus(Status{Span: Span{at + 10*time.Millisecond, at + 20*time.Millisecond}, Node: "b1", Verdict: s.verdict, Headline: s.headline})
	}
	return r
}

func TestJudge(t *testing.T) {
	const (
		work       = "Reads and writes work. The cluster survives the loss of 1 zone."
		bothGoOn   = "Node a1 is down. Reads and writes continue."
		readsGoOn  = "A disk is full. Reads continue, but some writes fail."
		writesGoOn = "Some data is lost. Writes continue, but some data cannot be read."
		admits     = "Some reads and writes may wait or fail."
	)
	get, put := Stream{Node: "a1", What: "GET"}, Stream{Node: "a1", What: "PUT", Writes: true}
	nbd := Stream{What: "write of nbd", Writes: true}
	always, late, long := seconds{0, 60}, seconds{15, 60}, seconds{0, 25}
	for name, c := range map[string]struct {
		scenario
		want []error
	}{
		"nothing fails":                {scenario{stream: get, verdict: "healthy", headline: work}, nil},
		"a quick recovery":             {scenario{stream: get, fails: seconds{0, 20}, verdict: "healthy", headline: work}, nil},
		"a success ends an outage":     {scenario{stream: get, fails: seconds{0, 14}, failsAgain: seconds{15, 29}, verdict: "healthy"}, nil},
		"the node is taken out":        {scenario{stream: get, fails: always, unready: late, headline: bothGoOn}, nil},
		"nothing is noticed":           {scenario{stream: get, fails: always, verdict: "healthy", headline: work}, []error{ErrStatus, ErrReady, ErrNotServed}},
		"healthy beside a node out":    {scenario{stream: get, fails: always, unready: late, verdict: "healthy"}, []error{ErrStatus}},
		"works beside a node out":      {scenario{stream: put, fails: always, unready: late, headline: work}, []error{ErrStatus}},
		"only status notices":          {scenario{stream: get, fails: always, headline: admits}, []error{ErrReady, ErrNotServed}},
		"the node is taken out late":   {scenario{stream: get, fails: always, unready: seconds{25, 60}, headline: admits}, []error{ErrReady}},
		"both are said to continue":    {scenario{stream: get, fails: long, headline: bothGoOn}, []error{ErrStatus, ErrReady}},
		"reads are said to continue":   {scenario{stream: get, fails: long, headline: readsGoOn}, []error{ErrStatus, ErrReady}},
		"writes are said to continue":  {scenario{stream: put, fails: long, headline: writesGoOn}, []error{ErrStatus, ErrReady}},
		"failing reads are admitted":   {scenario{stream: get, fails: long, headline: writesGoOn}, []error{ErrReady}},
		"failing writes are admitted":  {scenario{stream: put, fails: long, headline: readsGoOn}, []error{ErrReady}},
		"all nodes are out":            {scenario{stream: get, unready: seconds{5, 9}, otherUnready: seconds{8, 12}}, []error{ErrNoneReady}},
		"nodes are out in turn":        {scenario{stream: get, unready: seconds{5, 9}, otherUnready: seconds{9, 12}}, nil},
		"a later election":             {scenario{stream: put, fails: seconds{40, 48}, verdict: "healthy"}, nil},
		"the bad leader returns":       {scenario{stream: put, fails: seconds{0, 10}, failsAgain: seconds{40, 55}, verdict: "healthy"}, []error{ErrNotServed}},
		"a volume hangs on every node": {scenario{stream: nbd, fails: always, unready: late, headline: bothGoOn}, []error{ErrStatus, ErrNotServed}},
		"a volume hangs, as admitted":  {scenario{stream: nbd, fails: always, headline: admits}, []error{ErrNotServed}},
	} {
		t.Run(name, func(t *testing.T) {
			err := c.record().Judge()
			var got []error
			for _, kind := range []error{ErrStatus, ErrReady, ErrNoneReady, ErrNotServed, ErrNotObserved} {
				if errors.Is(err, kind) {
					got = append(got, kind)
				}
			}
			require.Equal(t, c.want, got, "%v", err)
		})
	}
}

func TestAFindingNamesTheStreamAndItsError(t *testing.T) {
	s := scenario{stream: Stream{Node: "a1", What: "GET"}, fails: seconds{2, 25}}
	require.EqualError(t, s.record().Judge(),
		"a node is ready although its requests fail: 22s into the fault, each GET through a1 has failed for 20s; the last error is: timeout")
}

func TestAnEmptyRecordDoesNotPass(t *testing.T) {
	require.ErrorIs(t, new(Record).Judge(), ErrNotObserved)
}
