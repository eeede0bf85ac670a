package migrate

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cairn-storage/cairn/objectapi/migrate/wire"
)

// Neighbor is another store that was migrated into the same account.
type Neighbor struct {
	FirstHost string
	// ForeignBuckets are the account's buckets that are not from that store, including those that this run creates.
	ForeignBuckets []string
}

// Neighbors returns the other stores that the account's buckets record as their sources.
func (m *Migration) Neighbors() []Neighbor { return m.neighbors }

// FirstHost returns the address that the source had in its first run.
func (m *Migration) FirstHost() string { return m.firstHost }

func firstHostOf(r wire.Record) string { return cmp.Or(r.FirstHost, r.Host) }

// stillListed reports whether the source has a bucket with the record's name and creation time.
func stillListed(r wire.Record, theirs map[string]string) bool {
	created, listed := theirs[r.Bucket]
	return listed && created == r.Created
}

// fromHere reports whether a record names the source's address, or its first one.
func (m *Migration) fromHere(r wire.Record) bool {
	return r.Bucket != "" && (r.Host == m.Host || firstHostOf(r) == m.firstHost)
}

// findFirstHost follows a source to a new address. Equal versions do not suffice, because a replica
// in another store has them too: the bucket must also have kept its creation time.
func (m *Migration) findFirstHost(records map[string]wire.Record, theirs map[string]string) string {
	accepted := map[string]bool{}
	for _, b := range m.buckets {
		accepted[b.target] = b.refused == nil
	}
	for _, name := range slices.Sorted(maps.Keys(records)) {
		r := records[name]
		stayed := r.Host == m.Host && (accepted[name] || stillListed(r, theirs))
		moved := accepted[name] && stillListed(r, theirs) && r.Created != "" && !r.Newcomer
		if (stayed || moved) && firstHostOf(r) != m.Host {
			return firstHostOf(r)
		}
	}
	return m.Host
}

// movedAlong reports whether b is the bucket of the record r although its versions have changed:
// another bucket has proven the store at its new address, and b has kept its creation time. A MinIO
// with another start time may be a clone. Once b has left its first address, any other may be a stale
// store that it has left.
func (m *Migration) movedAlong(r wire.Record, b *bucket) bool {
	sameBucket := r.Bucket == b.name && r.Created != "" && r.Created == b.record.Created
	firstMove := r.Host == m.firstHost && m.Host != m.firstHost
	return sameBucket && firstMove && !r.Newcomer && m.fromHere(r) && m.doubtSince(r, m.server) == ""
}

// identifyStore decides whether the source is the store that earlier runs found at its address. One
// bucket that is still the same proves it, unless it was first copied while that was in question.
// The user vouches for it by adopting a copy from that address, or a new bucket.
func (m *Migration) identifyStore(records map[string]wire.Record, theirs map[string]string) {
	proven := slices.ContainsFunc(m.buckets, func(b *bucket) bool { return b.adopted && !b.exists && b.refused == nil })
	var replaced, vanished bool
	for name, r := range records {
		if !m.fromHere(r) {
			continue
		}
		_, listed := theirs[r.Bucket]
		same := stillListed(r, theirs)
		isCopy := !slices.Contains(m.foreign, name)
		proven = proven || isCopy && (same && !r.Newcomer || slices.Contains(m.Adopt, r.Bucket))
		replaced = replaced || listed && !same && !isCopy
		vanished = vanished || !listed
	}
	m.otherSource = !proven && (replaced || vanished)
	for _, b := range m.buckets {
		b.record.FirstHost = m.firstHost
		b.record.Newcomer = m.otherSource
	}
}

func (m *Migration) findNeighbors(records map[string]wire.Record) (neighbors []Neighbor) {
	sourceOf := map[string]string{} // by bucket; empty unless it is a neighbor
	for name, r := range records {
		sourceOf[name] = ""
		if slices.Contains(m.foreign, name) && (m.otherSource || firstHostOf(r) != m.firstHost) {
			sourceOf[name] = firstHostOf(r)
		}
	}
	for _, b := range m.buckets {
		if b.refused == nil {
			sourceOf[b.target] = ""
		}
	}
	for _, host := range slices.Compact(slices.Sorted(maps.Values(sourceOf))) {
		foreign := slices.DeleteFunc(slices.Sorted(maps.Keys(sourceOf)), func(name string) bool { return sourceOf[name] == host })
		if host != "" && len(foreign) > 0 {
			neighbors = append(neighbors, Neighbor{FirstHost: host, ForeignBuckets: foreign})
		}
	}
	return neighbors
}
