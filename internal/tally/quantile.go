package tally

import (
	"maps"
	"slices"
)

// Quantile estimates a quantile of a histogram, which maps each bucket's upper bound to the samples
// in that bucket alone. total also counts those beyond the last bound. It interpolates within a
// bucket, as Prometheus does, and returns the last bound for a quantile beyond it.
func Quantile[T ~float64](buckets map[T]float64, total, q float64) (lower T) {
	if total == 0 {
		return 0
	}
	rank := q * total
	for _, upper := range slices.Sorted(maps.Keys(buckets)) {
		n := buckets[upper]
		if rank <= n {
			return lower + (upper-lower)*T(rank/n)
		}
		rank, lower = rank-n, upper
	}
	return lower
}
