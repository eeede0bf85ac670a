package s3api

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/jobs"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/store"
)

// rewrapsAtOnce is how many versions of a bucket get a new envelope at a time.
const rewrapsAtOnce = 16

// rewrapJob brings the keys of a bucket's objects under the newest version of the bucket's, after
// that was rotated. Each is one compare-and-swap, so it may be broken off and repeated anywhere.
// It changes no row while a recovery could lose that version.
func (g *Gateway) rewrapJob() jobs.Job {
	return jobs.Job{
		Name: "rewrap", AtOnce: 2, Run: g.rewrapBucket,
		Wants: func(b *bucket.Bucket) bool {
			s, _ := sse.StatusOf(b) // requests tell of keys that are damaged
			return s.Rewrapping
		},
	}
}

// rewrapCursor is the job's state: how far it is with a version of the bucket's key.
type rewrapCursor struct {
	Version      uint32            `json:"version"`
	After        string            `json:"after"`
	AfterVersion machine.VersionID `json:"after_version"`
}

func (g *Gateway) rewrapBucket(ctx context.Context, b *bucket.Bucket, turn *jobs.Turn) (time.Duration, error) {
	status, err := sse.StatusOf(b)
	if err != nil {
		return 0, err
	}
	rows, err := g.rowsOf(b, machine.Cause{})
	if err != nil {
		return 0, err
	}
	var at rewrapCursor
	if json.Unmarshal(turn.State(), &at) != nil || at.Version != status.Version {
		at = rewrapCursor{Version: status.Version}
	}
	replicated := sync.OnceValue(func() error { return g.keys.WaitReplicated(ctx) })
	for {
		page, err := rows.ListVersions(ctx, b.NS(), machine.ListVersions{
			List: machine.List{After: at.After, Max: machine.MaxPage}, AfterVersion: at.AfterVersion,
		})
		if err != nil {
			return 0, err
		}
		if slices.ContainsFunc(page.Entries, func(v machine.Version) bool { return status.Behind(v.Encryption) }) {
			if err := replicated(); err != nil {
				return 0, err
			}
		}
		group, within := errgroup.WithContext(ctx)
		group.SetLimit(rewrapsAtOnce)
		for _, v := range page.Entries {
			group.Go(func() error { return g.rewrapVersion(within, rows, b, status, v.Key, &v.Record) })
		}
		if err := group.Wait(); err != nil {
			return 0, err
		}
		if !page.More {
			return time.Minute, g.keys.Rewrapped(ctx, b, status.Version)
		}
		at.After, at.AfterVersion = page.Next, page.NextVersion
		state, _ := json.Marshal(at) // of numbers and a string
		if err := turn.Save(ctx, state); err != nil {
			return 0, err
		}
	}
}

// rewrapVersion passes over a version that is gone, or whose envelope does not open.
func (g *Gateway) rewrapVersion(ctx context.Context, rows *machine.Client, b *bucket.Bucket, status sse.Status, key string, rec *machine.Record) error {
	for status.Behind(rec.Encryption) {
		u := &machine.Update{Of: rec.ID(), Stamp: rec.Stamp(), Set: machine.AttrEncryption}
		var err error
		if u.Encryption, err = g.keys.Rewrap(ctx, b, key, key, rec.Encryption); store.Is(err, store.KindCorrupt) || err == error(sse.ErrLost) {
			g.observer.log.Error("the key of an object is damaged", "bucket", b.Name, "key", key, "cause", err)
			return nil
		}
		if err == nil {
			_, err = rows.Update(ctx, b.NS(), key, u)
		}
		if err == nil {
			g.observer.rewrapped.Inc()
			return nil
		}
		if store.Is(err, store.KindConflict) {
			var now *machine.Object
			if now, err = rows.Get(ctx, b.NS(), key, machine.Window{Of: rec.ID()}); err == nil {
				rec = &now.Record
				continue
			}
		}
		if store.Is(err, store.KindNotFound) {
			return nil
		}
		return err
	}
	return nil
}
