package control

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const (
	// cutTag is on the hidden snapshots of an off-site backup. Housekeeping deletes those that a
	// crash leaves.
	cutTag = "cairn:offsite-cut"
	// cutSnapshotTime is how long such a snapshot may take.
	cutSnapshotTime = 2 * time.Minute
	cutTries        = 50
)

func isOfCut(x *Snapshot) bool { return x.Owner == Operator && valueOf(x.Tags, cutTag) != "" }

// Internal reports whether the cluster took the snapshot for a backup or a copy of its own. It has
// neither the owner nor the tags of its volume, so no policy could protect its data.
func (x *Snapshot) Internal() bool {
	return isOfCut(x) || x.Owner == Operator && valueOf(x.Tags, heldTag) != ""
}

// Cut makes the volumes consistent in a copy of the rows that lacks the journals.
//
// The rows of an open volume lag behind its writes, and may hold a part of a flush. So each such
// volume gets a hidden snapshot before the copy, and all others must stay closed while it is made.
type Cut struct {
	// Snapshots stand in for the journals, by volume ID; see [DropJournals].
	Snapshots map[string]uint32
	// Failed has the error of each open volume that has no snapshot.
	Failed map[string]error
	// Excluded has the families that consist of volumes with the tag and of their snapshots.
	Excluded map[store.NS][]catalog.VolumeID

	service *Service
	exclude machine.Tag
	mu      sync.Mutex
	taken   []catalog.SnapshotID
}

// volumeUse tells whether a volume has been opened between two surveys. That of a new one is zero.
type volumeUse struct {
	epoch uint64
	open  bool
}

// CutVolumes calls pin until it has run while every volume was either closed or had a snapshot.
func CutVolumes(ctx context.Context, s *Service, exclude machine.Tag, pin func() error) (*Cut, error) {
	c := &Cut{Snapshots: map[string]uint32{}, Failed: map[string]error{}, service: s, exclude: exclude}
	defer c.deleteSnapshots(ctx)
	for range cutTries {
		before, err := c.survey(ctx)
		if err != nil {
			return nil, err
		}
		if c.snapshotOpen(ctx, before) {
			continue // others may have been opened meanwhile
		}
		if err := pin(); err != nil {
			return nil, err
		}
		after, err := c.survey(ctx)
		if err != nil {
			return nil, err
		}
		if maps.Equal(before, after) {
			return c, c.checkSnapshots(ctx)
		}
	}
	return nil, store.Errorf(store.KindUnavailable, "take an off-site point", "volumes keep being opened")
}

// survey returns the use of the volumes that have no snapshot yet, unless it is zero.
func (c *Cut) survey(ctx context.Context) (map[catalog.VolumeID]volumeUse, error) {
	families, err := c.service.catalog.Families(ctx, Operator, false)
	if err != nil {
		return nil, err
	}
	c.Excluded = map[store.NS][]catalog.VolumeID{}
	uses := map[catalog.VolumeID]volumeUse{}
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(abreast)
	for _, family := range families {
		g.Go(func() error { return c.surveyFamily(ctx, family, uses) })
	}
	return uses, g.Wait()
}

func (c *Cut) surveyFamily(ctx context.Context, family store.NS, uses map[catalog.VolumeID]volumeUse) error {
	found := map[catalog.VolumeID]volumeUse{}
	var tagged []catalog.VolumeID
	allTagged := true
	err := c.service.eachVolume(ctx, family, 0, func(v *Volume) error {
		if slices.Contains(v.Tags, c.exclude) {
			tagged = append(tagged, v.ID)
		} else {
			allTagged = false
		}
		if v.Epoch == 0 || c.Snapshots[v.ID.String()] != 0 || c.Failed[v.ID.String()] != nil {
			return nil
		}
		open, err := needsJournal(ctx, c.service.families, v)
		found[v.ID] = volumeUse{v.Epoch, open && v.State == machine.VolumeActive}
		return err
	})
	if err == nil && allTagged {
		err = c.service.eachSnapshot(ctx, family, 0, func(x *Snapshot) error {
			allTagged = allTagged && slices.Contains(tagged, x.Volume())
			return nil
		})
	}
	if store.Is(err, store.KindNotFound) { // the family has just been removed
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if allTagged && len(tagged) > 0 {
		c.Excluded[family] = tagged
	} else {
		maps.Copy(uses, found)
	}
	return err
}

// needsJournal reports whether a volume may have writes that its rows lack.
func needsJournal(ctx context.Context, families *machine.Client, v *Volume) (bool, error) {
	if v.Owner != "" {
		return true, nil
	}
	segments, err := families.Segments(ctx, v.ID.Family, v.Branch)
	if store.Is(err, store.KindNotFound) {
		return false, nil
	}
	return slices.ContainsFunc(segments, func(s machine.Segment) bool { return !s.Sealed || s.End > v.Flushed }), err
}

// snapshotOpen reports whether any volume was open.
func (c *Cut) snapshotOpen(ctx context.Context, uses map[catalog.VolumeID]volumeUse) (some bool) {
	var g errgroup.Group
	g.SetLimit(abreast)
	for id, use := range uses {
		if use.open {
			some = true
			g.Go(func() error { c.snapshot(ctx, id); return nil })
		}
	}
	_ = g.Wait() // errors are in c.Failed
	return some
}

func (c *Cut) snapshot(ctx context.Context, id catalog.VolumeID) {
	ctx, cancel := context.WithTimeout(ctx, cutSnapshotTime)
	defer cancel()
	attributes := machine.SnapshotAttributes{Description: "for an off-site backup", Tags: []machine.Tag{{Key: cutTag, Value: "true"}}}
	made, err := c.service.holdVolume(ctx, id)("", attributes)
	if err == nil && c.service.Complete(ctx, Operator, &Snapshot{ID: made}).State != machine.SnapshotCompleted {
		err = fmt.Errorf("its journal was not flushed within %v", cutSnapshotTime)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if made.Number != 0 {
		c.taken = append(c.taken, made)
	}
	if err == nil {
		c.Snapshots[id.String()] = uint32(made.Number)
	} else if reason := store.ReasonOf(err); reason != machine.ReasonVolume && reason != machine.ReasonState { // else it was deleted
		c.Failed[id.String()] = err
	}
}

// checkSnapshots fails unless the snapshots still exist, and so are in the copy.
func (c *Cut) checkSnapshots(ctx context.Context) error {
	for _, id := range c.taken {
		if _, err := c.service.Snapshot(ctx, Operator, id); err != nil {
			return err
		}
	}
	return nil
}

func (c *Cut) deleteSnapshots(ctx context.Context) {
	for _, id := range c.taken {
		bounded, cancel := undoing(ctx)
		err := c.service.families.DeleteSnapshot(bounded, id.Family, &machine.DeleteSnapshot{Snapshot: id.Number})
		cancel()
		if err != nil && !store.Is(err, store.KindNotFound) {
			c.service.log.Info("the snapshots of an off-site backup are deleted later", "err", err)
			return
		}
		c.service.host.Tidy(id.Family)
	}
}
