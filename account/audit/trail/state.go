package trail

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/account/table"
)

// Status is how a trail's deliveries have gone.
type Status struct {
	Logs    Outcome `json:"logs,omitzero"`
	Digests Outcome `json:"digests,omitzero"`
}

// Outcome is how the deliveries of one kind of object have gone.
type Outcome struct {
	Attempted time.Time `json:"attempted,omitzero"`
	Delivered time.Time `json:"delivered,omitzero"`
	Error     string    `json:"error,omitempty"` // of the last attempt
}

// state is how far a trail has come. Times are whole seconds in UTC.
type state struct {
	// Start is that of the next digest; zero while there is no chain.
	Start    time.Time `json:"start,omitzero"`
	Files    []file    `json:"files,omitempty"`    // delivered since
	Previous *object   `json:"previous,omitempty"` // the chain's last digest
	Ended    time.Time `json:"ended,omitzero"`     // the last chain

	Pending *object `json:"pending,omitempty"`
	Status

	// Gen is that of the settings which were last worked by. Who has older ones keeps out.
	Gen uint64 `json:"gen"`
	// Version keeps a state from ever being the same as an earlier one.
	Version uint64 `json:"version"`
	read    []byte
}

// object is a log file or a digest.
type object struct {
	file
	To Destination `json:"to"`

	Signature string    `json:"signature,omitempty"` // this and what follows only of digests
	End       time.Time `json:"end,omitzero"`
	Last      bool      `json:"last,omitempty"` // of its chain
}

func (o *object) isDigest() bool { return o.Signature != "" }

func (s *state) outcome(o *object) *Outcome {
	if o.isDigest() {
		return &s.Digests
	}
	return &s.Logs
}

// begin opens a chain unless there is one.
func (s *state) begin(now time.Time) {
	if s.Start.IsZero() {
		s.Start = later(now, s.Ended)
	}
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// delivered takes what was pending into the chain.
func (s *state) delivered(validation bool, now time.Time) {
	o := s.Pending
	*s.outcome(o), s.Pending = Outcome{Attempted: now, Delivered: now}, nil
	switch {
	case o.Last:
		s.Start, s.Files, s.Previous, s.Ended = time.Time{}, nil, nil, o.End
	case o.isDigest():
		s.Start, s.Files, s.Previous = o.End, nil, o
	case validation || !s.Start.IsZero():
		s.begin(now)
		s.Files = append(s.Files, o.file)
	}
}

func load(ctx context.Context, tb *table.Table, t *Trail) (*state, error) {
	b, err := tb.Get(ctx, t.Account(), t.stateKey())
	if err != nil {
		return nil, err
	}
	s, err := decode[state](b)
	s.read = b
	return &s, err
}

// save writes the state together with a batch, unless somebody has changed it since it was read.
func (s *state) save(ctx context.Context, tb *table.Table, t *Trail, with table.Batch) error {
	s.Version++
	next := encode(s)
	with.If, with.Put = []table.Row{{Key: t.stateKey(), Value: s.read}}, append(with.Put, table.Row{Key: t.stateKey(), Value: next})
	s.read = next
	return tb.Write(ctx, t.Account(), with)
}

// Status returns how a trail's deliveries have gone.
func (d *Deliverer) Status(ctx context.Context, t *Trail) (Status, error) {
	s, err := load(ctx, d.Table, t)
	if err != nil {
		return Status{}, err
	}
	return s.Status, nil
}
