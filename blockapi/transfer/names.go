package transfer

import (
	"context"
	"hash/maphash"
)

// names is a set of refs. It keeps 8 bytes of each, some 20 MiB for 4 TiB of data: in a
// set of so many, one that is missing is taken for being there once in 10^13.
type names struct {
	seed maphash.Seed
	set  map[uint64]struct{}
}

func newNames() names { return names{maphash.MakeSeed(), map[uint64]struct{}{}} }

func (n names) add(r ref) { n.set[maphash.String(n.seed, string(r))] = struct{}{} }

func (n names) has(r ref) bool {
	_, ok := n.set[maphash.String(n.seed, string(r))]
	return ok
}

// listData returns the names of all data that the bucket has.
func (a *Archive) listData(ctx context.Context) (names, error) {
	there := newNames()
	for o, err := range a.bucket.List(ctx, a.dataKey("")) {
		if err != nil {
			return there, err
		}
		there.add(ref(o.Key))
	}
	return there, nil
}
