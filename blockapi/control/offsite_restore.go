package control

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/crypt"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// DropJournals makes the volumes of a cluster usable that was restored from a [Cut] with these
// snapshots. No volume may have been opened yet. It may be repeated. A volume that needed its journal
// and has no snapshot, as one in the recycle bin may, is passed to report.
func DropJournals(ctx context.Context, restored store.Store, snapshots map[string]uint32, report func(string) error) error {
	s := New(Config{Store: restored})
	families, err := s.catalog.Families(ctx, Operator, false)
	if err != nil {
		return err
	}
	for _, family := range families {
		err := s.eachVolume(ctx, family, 0, func(v *Volume) error {
			if v.State != machine.VolumeActive && v.State != machine.VolumeRecoverable {
				return nil
			}
			return dropJournal(ctx, s.families, v, machine.SnapshotID(snapshots[v.ID.String()]), report)
		})
		if err != nil {
			return err
		}
		err = s.eachSnapshot(ctx, family, 0, func(x *Snapshot) error {
			if !isOfCut(x) {
				return nil
			}
			return s.families.DeleteSnapshot(ctx, family, &machine.DeleteSnapshot{Snapshot: x.ID.Number})
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func dropJournal(ctx context.Context, families *machine.Client, v *Volume, to machine.SnapshotID, report func(string) error) error {
	id := v.ID
	needed, err := needsJournal(ctx, families, v)
	if err == nil && needed && to == 0 {
		err = report(fmt.Sprintf("volume %v: its last writes; it is marked impaired", id))
	}
	if err != nil {
		return err
	}
	for {
		err := families.DropJournal(ctx, id.Family, &machine.DropJournal{Branch: id.Branch, Snapshot: to})
		if store.ReasonOf(err) != machine.ReasonLimit {
			return about(id, err)
		}
		if _, err := families.Sweep(ctx, id.Family); err != nil {
			return err
		}
	}
}

// chunksAtOnce is how many chunks a [Restore] copies at a time.
const chunksAtOnce = 4

// stagedTag is on the snapshot that a [Restore] fills. Its value is the name of the new volume.
const stagedTag = "cairn:offsite-restore"

// Restore copies a volume of an off-site point into a new one, which appears when it is complete.
type Restore struct {
	From, To *Service // From runs on the point
	Volume   *Volume
	Snapshot machine.SnapshotID // of Volume; 0: its head
	Name     string
	Owner    string
	Zone     string // may be empty
	// Copied is told of each chunk, and Damaged of those that stay zero because they are
	// [store.KindCorrupt]. Both are called concurrently.
	Copied  func(bytes int64)
	Damaged func(what string, err error)
}

// Run makes the copy.
func (r *Restore) Run(ctx context.Context) error {
	if err := r.To.checkCreate(ctx, r.Owner, &CreateVolume{Name: r.Name}); err != nil {
		return err
	}
	if _, err := crypt.Open(ctx, r.From.keys, r.Volume.ID.Family, &r.Volume.Encryption); err != nil {
		return err
	}
	want := Encrypt{On: r.Volume.Encryption.On(), Key: r.Volume.Encryption.KeyID}
	if store.Is(r.To.checkKey(ctx, r.Owner, want), store.KindNotFound) {
		want.Key = ""
	}
	start := &machine.StartSnapshot{Size: r.Volume.Size, Timeout: 60}
	start.Description = "restoring " + r.Name + " from an off-site point"
	start.Tags = []machine.Tag{{Key: stagedTag, Value: r.Name}}
	r.discardEarlier(ctx, start)
	staged, err := r.To.StartSnapshot(ctx, r.Owner, catalog.SnapshotID{}, want, start)
	if err != nil {
		return err
	}
	err = r.create(ctx, staged.ID)
	ctx, cancel := undoing(ctx)
	defer cancel()
	return cmp.Or(err, r.discard(ctx, staged.ID))
}

// discardEarlier deletes what other restores to the same name have staged. One that still runs then fails.
// The tag alone proves nothing, but nobody can change a description.
func (r *Restore) discardEarlier(ctx context.Context, like *machine.StartSnapshot) {
	for x, err := range r.To.Snapshots(ctx, r.Owner, false, catalog.SnapshotID{}) {
		if err == nil && x.Description == like.Description && slices.Equal(x.Tags, like.Tags) && x.State != machine.SnapshotRecoverable {
			err = r.discard(ctx, x.ID)
		}
		if err != nil {
			r.To.log.Info("the snapshot of an interrupted restore may remain", "volume", r.Name, "err", err)
		}
	}
}

func (r *Restore) discard(ctx context.Context, staged catalog.SnapshotID) error {
	defer r.To.host.Tidy(staged.Family)
	return r.To.families.DeleteSnapshot(ctx, staged.Family, &machine.DeleteSnapshot{Snapshot: staged.Number})
}

func (r *Restore) create(ctx context.Context, staged catalog.SnapshotID) error {
	if err := r.copyChunks(ctx, staged); err != nil {
		return err
	}
	if _, err := r.To.families.CompleteSnapshot(ctx, staged.Family, staged.Number); err != nil {
		return err
	}
	_, err := r.To.Create(ctx, r.Owner, &CreateVolume{Name: r.Name, Snapshot: staged, Attributes: machine.Attributes{Spec: r.Volume.Spec, Zone: r.Zone, Tags: r.Volume.Tags}})
	return err
}

func (r *Restore) source() machine.Target {
	if r.Snapshot != 0 {
		return machine.Target{Snapshot: r.Snapshot}
	}
	return machine.Target{Branch: r.Volume.Branch}
}

func (r *Restore) copyChunks(ctx context.Context, staged catalog.SnapshotID) error {
	copies, ctx := errgroup.WithContext(ctx)
	copies.SetLimit(chunksAtOnce)
	var next uint32 // the first chunk that is not copied
	for page := (&machine.Blocks{More: true}); page.More; {
		var err error
		page, err = r.From.families.Blocks(ctx, r.Volume.ID.Family, r.source(), page.Next, machine.MaxBlocks)
		if err != nil {
			return cmp.Or(copies.Wait(), err)
		}
		for _, b := range page.Blocks {
			if chunk := b.Index / chunkBlocks; chunk >= next {
				next = chunk + 1
				copies.Go(func() error { return r.copyChunk(ctx, staged, chunk) })
			}
		}
	}
	return copies.Wait()
}

func (r *Restore) copyChunk(ctx context.Context, staged catalog.SnapshotID, chunk uint32) error {
	p := r.To.ChunkBuffer()
	defer r.To.FreeBlock(p)
	key := &Snapshot{catalog.SnapshotID{Family: r.Volume.ID.Family}, machine.Snapshot{Encryption: r.Volume.Encryption}}
	err := r.From.readBlock(ctx, key, r.source(), chunk*chunkBlocks, p)
	if store.Is(err, store.KindCorrupt) {
		const mib = machine.ChunkSize >> 20
		r.Damaged(fmt.Sprintf("MiB %d to %d", chunk*mib, (chunk+1)*mib), err)
		return nil
	}
	if err != nil {
		return err
	}
	r.Copied(machine.ChunkSize)
	return r.To.PutChunk(ctx, r.Owner, staged, chunk, p)
}
