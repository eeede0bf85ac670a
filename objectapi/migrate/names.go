package migrate

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/cairn-storage/cairn/objectapi/migrate/wire"
	"github.com/cairn-storage/cairn/store"
)

// likeness is how well a record fits the source's bucket of its name. It only chooses among the
// cluster's buckets; [bucket.identify] then verifies the choice.
type likeness int

const (
	unlike likeness = iota
	sameVersions
	sameCreation
	sameCreationAndHost
)

// likenessOf compares the cluster's bucket target, which has the record r, with the source's.
func (m *Migration) likenessOf(ctx context.Context, target string, r wire.Record, created string) (likeness, error) {
	switch {
	case r.Created == created && r.Host == m.Host:
		return sameCreationAndHost, nil
	case r.Created == created && created != "":
		return sameCreation, nil
	case r.Bucket == target, r.Host != m.Host && r.Created != "" && created != "":
		return unlike, nil
	}
	// AWS changes a creation time with the bucket's policy, and not every key may read it.
	quiet := &Migration{Config: m.Config, firstRetry: m.firstRetry}
	quiet.Report = func(Finding) {} // identify inspects the bucket again
	b := &bucket{Migration: quiet, name: r.Bucket, target: target, exists: true, record: r}
	if err := cmp.Or(b.inspect(ctx), b.findCopiedPolicy(ctx)); err != nil {
		return unlike, err
	}
	c, err := b.compareVersions(ctx, true)
	if c.shared == 0 {
		return unlike, err
	}
	return sameVersions, nil
}

// recallNames returns the other names that earlier runs gave the source's buckets.
func (m *Migration) recallNames(ctx context.Context, records map[string]wire.Record, theirs map[string]string) (map[string]string, error) {
	names := map[string]string{}
	best := map[string]likeness{}
	for _, target := range slices.Sorted(maps.Keys(records)) {
		r := records[target]
		created, listed := theirs[r.Bucket]
		if !listed || m.Rename[r.Bucket] != "" {
			continue
		}
		l, err := m.likenessOf(ctx, target, r, created)
		if err != nil {
			return nil, fmt.Errorf("compare %s with its copy %s: %w; choose its name with --rename %[1]s=NAME", r.Bucket, target, err)
		}
		if l > best[r.Bucket] || l != unlike && l == best[r.Bucket] && target != r.Bucket {
			best[r.Bucket] = l
			names[r.Bucket] = target
		}
	}
	maps.DeleteFunc(names, func(name, target string) bool { return name == target })
	return names, nil
}

// chooseNames sets m.renamed from the configuration and from earlier runs. It returns the source's
// names by the cluster's.
func (m *Migration) chooseNames(ctx context.Context, records map[string]wire.Record, theirs map[string]string) (_ map[string]string, err error) {
	m.renamed, err = m.recallNames(ctx, records, theirs)
	if err != nil {
		return nil, err
	}
	maps.Copy(m.renamed, m.Rename)
	sources := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(theirs)) {
		target := cmp.Or(m.renamed[name], name)
		if other := sources[target]; other != "" {
			return nil, &store.Error{
				Op: "name bucket", Kind: store.KindInvalid, Resource: target,
				Hint: fmt.Sprintf("both %s and %s of the source would get this name; give one another with --rename", other, name),
			}
		}
		sources[target] = name
	}
	return sources, nil
}
