package offsite

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/offsite/archive"
	"github.com/cairn-storage/cairn/node/offsite/verify"
	"github.com/cairn-storage/cairn/store"
)

// Report checks a point, and names the data that its damage affects.
func Report(ctx context.Context, p *archive.Point, o verify.Options) (*client.OffsiteVerification, *verify.Result, error) {
	p.ConfirmDamage(true)
	r, err := verify.Check(ctx, p, o)
	if err != nil {
		return nil, nil, err
	}
	v := &client.OffsiteVerification{
		Point: string(p.ID), At: time.Now().UTC(), Objects: r.Objects, Read: r.Read, ReadBytes: r.ReadBytes, Faults: r.Faults, Affected: p.Gaps,
	}
	if r.Faults == 0 {
		return v, r, nil
	}
	if _, err := p.Store.Size(ctx, p.PointName(p.ID)); err != nil {
		return nil, nil, fmt.Errorf("point %s may have expired during the check: %w", p.ID, err)
	}
	names := slices.Sorted(maps.Keys(r.Damaged))
	for _, name := range names {
		v.Damaged = append(v.Damaged, r.Damaged[name].Error())
	}
	o.Meter.Begin("finding the affected data", 0)
	affected, err := affectedBy(ctx, r, p, o.Machines)
	v.Affected = slices.Concat(v.Affected, affected)
	return v, r, err
}

// affectedBy reads all rows of a point, and names the data that needs the damaged objects.
func affectedBy(ctx context.Context, r *verify.Result, p *archive.Point, machines []store.Machine) (all []string, _ error) {
	contents, err := p.Open(ctx)
	if archive.DamageOf(err) != nil {
		return []string{"the name registry, and so the whole point"}, nil
	}
	if err != nil {
		return nil, err
	}
	name := namerOfPoint(contents, machines)
	for _, ns := range contents.Namespaces() {
		err := eachAffected(ctx, r, contents, ns, machines, func(what string) {
			if len(all) < verify.MaxNamed {
				all = append(all, name(ctx, ns, what))
			}
		})
		if err != nil {
			return nil, err
		}
	}
	return slices.Compact(all), nil
}

func eachAffected(ctx context.Context, r *verify.Result, c *archive.Contents, ns store.NS, machines []store.Machine, found func(what string)) error {
	isDamaged := func(ref store.Ref) bool { return r.Damaged[c.BlobName(ref.Blob.Stored())] != nil }
	visit := func(key, value []byte) error {
		_, what, refs, err := meta.RefsOfExported(machines, key, value)
		if slices.ContainsFunc(refs, isDamaged) {
			found(what)
		}
		return err
	}
	err := c.Scan(ctx, ns, visit, func(*archive.Damage) bool {
		found("its metadata")
		return true
	})
	if archive.DamageOf(err) == nil {
		return err
	}
	found("its metadata")
	return nil
}
