// Package tally sums up samples so that the sums can be added up again, in any order: what
// CloudWatch calls a statistic set. It is pure, and its arithmetic is the same on every machine.
package tally

import (
	"encoding/binary"
	"math"
)

// Tally is what is kept of samples. The zero value has none.
type Tally struct{ Count, Sum, Min, Max float64 }

// Of returns the tally of one sample.
func Of(v float64) Tally { return Tally{1, v, v, v} }

// Times returns the tally of n samples of one value.
func Times(n, v float64) Tally { return Tally{n, n * v, v, v} }

// Add adds the samples of another tally.
func (t *Tally) Add(o Tally) {
	switch {
	case o.Count == 0:
	case t.Count == 0:
		*t = o
	default:
		*t = Tally{t.Count + o.Count, t.Sum + o.Sum, min(t.Min, o.Min), max(t.Max, o.Max)}
	}
}

// Encode returns the four numbers in IEEE 754, big-endian; of a single sample, only that.
func (t Tally) Encode() []byte {
	numbers := []float64{t.Count, t.Sum, t.Min, t.Max}
	if t == Of(t.Sum) {
		numbers = numbers[1:2]
	}
	b := make([]byte, 0, 8*len(numbers))
	for _, v := range numbers {
		b = binary.BigEndian.AppendUint64(b, math.Float64bits(v))
	}
	return b
}

// Decode reads what [Tally.Encode] wrote. It refuses what is not a number, whose bits after an
// addition differ between processors.
func Decode(b []byte) (t Tally, ok bool) {
	at := func(i int) float64 { return math.Float64frombits(binary.BigEndian.Uint64(b[8*i:])) }
	switch len(b) {
	case 8:
		t = Of(at(0))
	case 32:
		t = Tally{at(0), at(1), at(2), at(3)}
	default:
		return t, false
	}
	return t, finite(t.Count) && finite(t.Sum) && finite(t.Min) && finite(t.Max)
}

func finite(v float64) bool { return math.Abs(v) <= math.MaxFloat64 }
