package migrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/migrate/wire"
)

var errOtherOrigin = errors.New("a copy of another bucket")

// match pairs the source's buckets with the cluster's. Both maps have creation times by name. all
// says that the run is for every bucket of the source.
func (m *Migration) match(ctx context.Context, ours, theirs map[string]string, all bool) error {
	names := slices.Sorted(maps.Keys(ours))
	records := map[string]wire.Record{}
	for _, name := range names {
		r, err := m.readRecord(ctx, name)
		if temporary(err) {
			return err
		}
		records[name] = r // a bucket whose record may not be read is treated as one without
	}
	sources, err := m.chooseNames(ctx, records, theirs)
	if err != nil {
		return err
	}
	for _, name := range m.Buckets {
		b := &bucket{Migration: m, name: name, target: cmp.Or(m.renamed[name], name), adopted: slices.Contains(m.Adopt, name)}
		_, b.exists = ours[b.target]
		b.record = records[b.target]
		b.refused = b.identify(ctx, theirs[name])
		if temporary(b.refused) {
			return m.bucketFailed(ctx, b, b.refused)
		}
		m.buckets = append(m.buckets, b)
	}
	m.firstHost = m.findFirstHost(records, theirs)
	copies := map[string]bool{}
	for _, b := range m.buckets {
		if errors.Is(b.refused, errOtherOrigin) && m.movedAlong(records[b.target], b) {
			b.refused = nil
		}
		copies[b.target] = b.refused == nil
	}
	for _, name := range names {
		r := records[name]
		fromHere := m.fromHere(r)
		created, listed := theirs[r.Bucket]
		isCopy, decided := copies[name]
		switch {
		case decided:
		case r.Bucket != "":
			isCopy = fromHere && listed && created == r.Created
			if isCopy {
				m.sourceDoubt = cmp.Or(m.sourceDoubt, m.doubtSince(r, m.server))
			}
			if all && fromHere && !listed {
				m.reportUnlisted(r.Bucket, name)
			}
		case all || sources[name] != "":
			migrated, err := m.looksMigrated(ctx, name)
			if err != nil {
				return err
			}
			isCopy = migrated && sources[name] != ""
			if migrated && !isCopy {
				m.Report(Finding{Bucket: name, Problem: "it was migrated from a source that is not recorded, and this source has no such bucket; it is left as it is, " +
					"and that source's users are not denied the buckets of this one"})
			}
		}
		if !isCopy {
			m.foreign = append(m.foreign, name)
		}
	}
	m.identifyStore(records, theirs)
	m.neighbors = m.findNeighbors(records)
	return nil
}

func (m *Migration) reportUnlisted(name, target string) {
	advice := "if it was deleted on purpose, remove that with `aws s3 rb --force s3://" + target + "`"
	if m.hidesBuckets {
		advice = "check with the root key whether it still exists"
	}
	m.Report(Finding{Bucket: name, Omission: "deleted", Problem: "the source no longer lists it, and the cluster still serves its copy; " + advice})
}

// looksMigrated reports whether the first page of a bucket of the cluster has a version from a migration.
func (m *Migration) looksMigrated(ctx context.Context, name string) (bool, error) {
	p, err := (&bucket{Migration: m, target: name}).clusterListing().fetch(ctx, &page{})
	if temporary(err) {
		return false, fmt.Errorf("list the cluster's bucket %s: %w", name, err)
	}
	return err == nil && slices.ContainsFunc(p.Entries, func(v version) bool { return v.Imported != nil }), nil
}

// identify decides what the run may do to the cluster's bucket, and returns why it may do nothing.
// An address and a name prove nothing: the record must also have the source's creation time, or the
// source must have the bucket's versions.
func (b *bucket) identify(ctx context.Context, created string) error {
	if err := b.inspect(ctx); err != nil {
		return err
	}
	earlier := b.record
	b.record.Host = b.Host
	b.record.Bucket = b.name
	b.record.Created = created
	if !b.exists {
		return b.checkNameIsFree(ctx)
	}
	if err := b.findCopiedPolicy(ctx); err != nil {
		return err
	}
	sameAddress := earlier.Host == b.Host && earlier.Bucket == b.name
	if sameAddress && created != "" && created == earlier.Created {
		return nil
	}
	c, err := b.compareVersions(ctx, sameAddress)
	if err != nil {
		return err
	}
	b.unrecorded = earlier.Bucket == "" && c.imported > 0
	advice := fmt.Sprintf("copy this one under another name with --rename %s=NAME, or give --adopt %[1]s if it is the same bucket", b.name)
	switch {
	case b.adopted:
	case c.imported == 0 && c.native > 0 && (!sameAddress || created != earlier.Created): // the source's policy and lifecycle rules would apply to them
		return permanent{fmt.Errorf("the cluster has a bucket of this name with other objects; empty it, or use --rename %s=NAME", b.name)}
	case c.shared == c.imported && (c.shared > 0 || sameAddress || earlier.Bucket == ""):
	case c.shared > 0 && sameAddress: // AWS changes a bucket's creation time with its policy
	case earlier.Bucket != "":
		return permanent{fmt.Errorf("the cluster's bucket %s is %w (%s at %s); %s", b.target, errOtherOrigin, earlier.Bucket, earlier.Host, advice)}
	case c.shared == 0:
		return permanent{errors.New("the cluster's bucket was migrated from a source with other versions; " + advice)}
	default:
		b.unproven = true
		b.omit("bucket", "its source is not recorded, and this one lacks %d of its %d migrated versions, so the run only adds versions; %s", c.imported-c.shared, c.imported, advice)
	}
	return nil
}

// checkNameIsFree finds a name that the cluster does not allow, or that another account has.
func (b *bucket) checkNameIsFree(ctx context.Context) error {
	_, err := b.do(ctx, b.To, s3client.Request{Method: http.MethodGet, Bucket: b.target, Query: query("location")}, nil)
	switch {
	case temporary(err):
		return err
	case s3client.Code(err) == "NoSuchBucket":
		return nil
	case s3client.Code(err) == "InvalidBucketName":
		return permanent{fmt.Errorf("the name %q is not valid in Cairn; choose one with --rename %s=NAME", b.target, b.name)}
	}
	return permanent{fmt.Errorf("the name %q belongs to another account, or may not be used; choose one with --rename %s=NAME", b.target, b.name)}
}

// overlap counts the versions of the cluster's bucket.
type overlap struct {
	native   int64 // that clients wrote
	imported int64
	shared   int64 // imported ones that the source has with the same id, time, size and ETag
}

// compareVersions lists both sides, up to the first shared version if one is enough.
func (b *bucket) compareVersions(ctx context.Context, oneIsEnough bool) (c overlap, err error) {
	if b.adopted {
		return c, nil
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	err = b.join(ctx, func(source, cluster []version, again bool) {
		c.shared += int64(len(compare(source, cluster).present))
		if again {
			return // the cluster's versions were counted when the listing passed them
		}
		for _, v := range cluster {
			if v.Imported == nil {
				c.native++
			} else if v.Imported.Source != machine.ExpiredSource {
				c.imported++
			}
		}
		if oneIsEnough && c.shared > 0 {
			cancel()
		}
	})
	if oneIsEnough && c.shared > 0 {
		return c, nil
	}
	return c, err
}
