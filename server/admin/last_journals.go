package admin

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/backup"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/store"
)

// neededJournals reads where the volumes' journals are now. Unlike a status, it uses no earlier scan.
func (j journalChecker) neededJournals(ctx context.Context, f *health.Facts) (health.VolumeJournals, error) {
	if f.Names["volumes"] == 0 {
		return nil, nil
	}
	const op = "look up the volumes' journals"
	if j.volumes == nil {
		return nil, &store.Error{Op: op, Kind: store.KindUnavailable, Err: errors.New("this process does not serve volumes yet"), Hint: "try again in a few seconds"}
	}
	journals, err := j.volumes.NeededJournals(ctx)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", op, err)
	}
	return journals, nil
}

// checkJournals is the part of a restore check that no blob shows: the volumes whose journals cannot
// be read, and those that went on without some writes.
func (j journalChecker) checkJournals(ctx context.Context, n *node.Node, send func(CheckLine) error) error {
	f := health.Collect(ctx, n.Fabric(), n.Root())
	journals, err := j.neededJournals(ctx, f)
	if err != nil || f.Names["volumes"] == 0 {
		return err
	}
	var line CheckLine
	unreadable := f.UnreadableJournals(journals)
	for _, volume := range unreadable {
		line.Dangling = append(line.Dangling, backup.Dangling{In: volume, What: "its newest writes", Error: "too few replicas of its journal respond"})
	}
	checks, err := j.checkUnserved(ctx, n, f, journals)
	if err != nil {
		return err
	}
	for _, volume := range checks.blocked {
		line.Dangling = append(line.Dangling, backup.Dangling{In: volume, What: "its latest large writes", Error: "too few of their shards are on disks that respond"})
	}
	for _, volume := range slices.Sorted(maps.Keys(checks.unchecked)) {
		if !slices.Contains(unreadable, volume) {
			why := fmt.Sprintf("they could not be checked: %v", checks.unchecked[volume])
			line.Dangling = append(line.Dangling, backup.Dangling{In: volume, What: "its newest writes", Error: why})
		}
	}
	_, line.Impaired, err = j.volumes.UnreportedJournals(ctx, func(*control.Volume) bool { return true })
	if err != nil || len(line.Dangling)+len(line.Impaired) == 0 {
		return err
	}
	return send(line)
}

// checkUnserved reads the unflushed writes of the volumes that no node has open.
func (j journalChecker) checkUnserved(ctx context.Context, n *node.Node, f *health.Facts, journals health.VolumeJournals) (journalChecks, error) {
	unserved, err := j.unservedVolumes(ctx, n, slices.Sorted(maps.Keys(journals)))
	if err != nil {
		return journalChecks{}, err
	}
	var names []string
	for _, id := range unserved {
		names = append(names, id.String())
	}
	return unreadableWrites(ctx, j.volumes, n.Journals(), f, names), nil
}
