package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/mirror"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// A node mirrors its metadata to a data disk while it is the only voter of a Raft group; see package
// mirror.

// mirroredNames are the entries of the node's directory that are written through the mirror. The
// counters are among them, or peers would take a restored node for an old image.
var mirroredNames = []string{"meta", "meta.marks", witnessFile, witnessFile + ".new"}

const (
	// remirrorAfter is the pause after a failed attempt to mirror.
	remirrorAfter = time.Minute
	// mirrorDisksInterval is how often a sole voter looks at its paths although no disk was opened
	// or closed.
	mirrorDisksInterval = 10 * time.Second
)

// openMirror runs before the metadata is opened, and leaves an existing mirror as it is: if the
// directory turns out to be damaged, the mirror is what remains.
func (n *Node) openMirror() error {
	if n.opts.MetaFS != nil {
		return nil
	}
	if err := checkDisksUnused(n.Disks()); err != nil || n.opts.Credentials == nil {
		return err
	}
	disks, err := disksOf(n.Disks(), n.id.Cluster)
	if err != nil {
		return err
	}
	switch restores, err := mirror.ReadRestores(disks); {
	case err != nil:
		return err
	case restores > n.id.MirrorRestores && n.id.NewDir: // it has joined anew
		if err := n.raiseRestores(restores); err != nil {
			return err
		}
	case restores > n.id.MirrorRestores:
		return conflict("open metadata", fmt.Errorf("%s is out of date: the node has since run from a copy of its metadata mirror", n.cfg.Dir),
			"start the node with the directory that it last ran from; if that is lost, keep this one and start it with a new, empty directory, into which it restores the mirror")
	}
	if err := n.checkMirrorIsNotNewer(disks); err != nil {
		return err
	}
	n.layout.Store(cmp.Or(n.id.Layout, &diskLayout{}))
	n.layout.recorded = n.id.Layout != nil
	// Otherwise only the replicas tell whether it is a sole voter, and which disks are drained.
	if len(n.id.Seeds) == 0 && (n.layout.recorded || len(disks) == 0) {
		if err := n.checkEnoughDisks(disks); err != nil {
			return err
		}
	}
	n.mirroredBefore = slices.ContainsFunc(disks, hasPointer)
	n.mirror = mirror.New(n.cfg.Dir, n.log, n.diskHangs)
	n.useLayout(n.layout.Load())
	n.mirror.Protect(n.mirrorIsNewer)
	n.onClose(n.mirror.Close)
	return n.admitAtStart(disks)
}

// diskHangs reports whether the probe of the disk at a path has stalled.
func (n *Node) diskHangs(path string) bool {
	return n.writeProbes.Load() != nil && n.data.Hung(path) // the probes start after n.data is set
}

// adoptRestores keeps a disk that comes from another node from making this directory seem out of
// date at the next start.
func (n *Node) adoptRestores(d config.Disk) error {
	restores, err := mirror.ReadRestores([]mirror.Disk{{Path: d.Path}})
	if err != nil || restores == 0 {
		return err
	}
	return n.raiseRestores(restores)
}

func (n *Node) raiseRestores(restores uint64) error {
	return n.amend(func(id *Identity) { id.MirrorRestores = max(id.MirrorRestores, restores) })
}

// checkNoMirror refuses to begin an empty log while the mirror has the one that is missing. The
// node was then the only voter, whatever other nodes it knows.
func (n *Node) checkNoMirror() error {
	if n.mirror == nil {
		return nil
	}
	disks, err := disksOf(n.Disks(), n.id.Cluster)
	if err != nil {
		return err
	}
	found, err := mirror.Find(disks)
	if found == nil {
		return err
	}
	id, err := parseIdentity(found.Identity, "the metadata mirror")
	if err != nil || id.Incarnation != n.id.Incarnation {
		return err
	}
	return &store.Error{
		Op: "open metadata", Kind: store.KindCorrupt, Resource: metaDir(n.cfg),
		Err:  errors.New("it is missing, and the metadata mirror has the only copy"),
		Hint: "check that its disk is mounted; if it is lost, move " + filepath.Join(n.cfg.Dir, identityFile) + " away to start from the metadata mirror",
	}
}

// soleVoter reports whether this node is the only voter of one of its Raft groups.
func (n *Node) soleVoter() bool {
	return slices.ContainsFunc(n.Groups(), func(g *raftgroup.Group) bool {
		voters := slices.DeleteFunc(g.Members(), func(m raftgroup.Member) bool { return !m.Voter })
		return len(voters) == 1 && voters[0].Node == n.id.Node
	})
}

// renewMirror replaces or invalidates the mirror. It runs when the replicas have opened, and before
// any command can reach them.
func (n *Node) renewMirror() error {
	if n.mirror == nil {
		return nil
	}
	disks, err := disksOf(n.Disks(), n.id.Cluster)
	if err != nil {
		return err
	}
	n.layout.dirDrive, _ = driveOf(metaDir(n.cfg)) // attachMirror reports the error
	if n.admissions.incarnation != n.id.Incarnation {
		n.admissions, err = loadAdmissions(n.cfg.Dir, n.id.Incarnation, n.host.LogLength())
		if err != nil {
			return err
		}
	}
	disks, err = n.admitted(disks)
	if err != nil {
		return err
	}
	if n.soleVoter() {
		if !n.layout.recorded && n.checkEnoughDisks(disks) != nil {
			layout, err := readLayout(n.root, n.id.Node)
			if err != nil {
				return errors.Join(n.checkEnoughDisks(disks), err)
			}
			n.useLayout(layout)
		}
		if err := n.checkEnoughDisks(disks); err != nil {
			return err
		}
	}
	if err := n.markFailed(disks); err != nil {
		return err
	}
	if n.soleVoter() && n.attachMirror(disks) == nil {
		return nil
	}
	err = n.invalidateMirror(disks)
	if err == nil || diskfs.Exhausted(err) {
		return err
	}
	return conflict("open metadata", fmt.Errorf("too few data disks can record that the metadata mirror is out of date: %w", err),
		"make the node's disks writable; if they have failed for good, mount empty ones in their place and start once with --format-empty-disks")
}

// hostFS returns the file system of the Raft host; nil is the operating system's.
func (n *Node) hostFS() vfs.FS {
	if n.mirror != nil {
		return n.mirror
	}
	return n.opts.MetaFS
}

// attachMirror tries each suitable disk until one has the mirror.
func (n *Node) attachMirror(disks []mirror.Disk) error {
	n.amending.Lock()
	defer n.amending.Unlock()
	identity, err := os.ReadFile(filepath.Join(n.cfg.Dir, identityFile))
	if err != nil {
		return err
	}
	id, err := parseIdentity(identity, identityFile)
	if err != nil {
		return err
	}
	drive, err := driveOf(metaDir(n.cfg))
	if err != nil {
		return err
	}
	able := mirror.Choose(n.stayingDisks(disks), drive)
	for _, d := range mirror.Choose(disks, drive) {
		if !slices.Contains(able, d) {
			able = append(able, d)
		}
	}
	if len(able) == 0 {
		if n.mirroredBefore || wouldAllowMirror(disks, drive) {
			n.mirror.Explain(mirror.ErrTooFewDisks)
		}
		return mirror.ErrTooFewDisks
	}
	for _, d := range able {
		err = n.mirror.Attach(d, disks, mirror.Contents{Names: mirroredNames, Identity: identity, Restores: id.MirrorRestores})
		if err == nil {
			break
		}
		n.log.Warn("cannot mirror the metadata", "err", err)
	}
	return err
}

// stayingDisks leaves out the disks that hang, have failed, are draining or are marked out.
func (n *Node) stayingDisks(disks []mirror.Disk) []mirror.Disk {
	view := n.root.View()
	return slices.DeleteFunc(mirror.Responding(disks), func(d mirror.Disk) bool {
		if d.Failed {
			return true
		}
		id, _ := look(d.Path) // one that cannot be read has no row
		row := view.Disk(id.Disk)
		return row != nil && (placement.AdminState(row.Admin) != placement.DiskIn || root.Leaves(view.Plan(), n.id.Node, id.Disk))
	})
}

// mirrorShouldMove reports whether the mirror is on a disk that hangs, has failed or is leaving, and others can take it.
func (n *Node) mirrorShouldMove(at string, disks []mirror.Disk) bool {
	staying := n.stayingDisks(disks)
	if slices.ContainsFunc(staying, func(d mirror.Disk) bool { return d.Path == at }) {
		return false
	}
	drive, err := driveOf(metaDir(n.cfg))
	return err == nil && len(mirror.Choose(staying, drive)) > 0
}

// mirrorWatch is what keepMirrored saw when it last acted.
type mirrorWatch struct {
	sole      bool
	leaving   int // disks that are not in
	open      map[placement.DiskID]*disk.Disk
	disks     []mirror.Disk
	listAt    time.Time // when the paths are looked at again
	attemptAt time.Time // when a mirror is tried again
}

// keepMirrored has a mirror attached while the node is a sole voter and its disks allow one.
func (n *Node) keepMirrored(ctx context.Context) {
	var w mirrorWatch
	for ; ctx.Err() == nil; retry.Sleep(ctx, pathInterval) {
		err := n.followMirror(&w)
		if errors.Is(err, errOutOfDate) {
			return
		}
		if err != nil && !diskfs.Exhausted(err) {
			n.log.Error("cannot invalidate an old metadata mirror", "err", err)
		}
		_ = n.recordLayout() // the probes report a directory that takes no writes
	}
}

func (n *Node) followMirror(w *mirrorWatch) error {
	sole, open, now := n.soleVoter(), n.data.ByID(), time.Now()
	at, _ := n.mirror.Disk()
	due := now.After(w.listAt) || at == "" && now.After(w.attemptAt)
	leaving := 0
	for id := range open {
		if placement.AdminState(n.root.View().Disk(id).GetAdmin()) != placement.DiskIn {
			leaving++
		}
	}
	if sole == w.sole && leaving == w.leaving && maps.Equal(open, w.open) && !(sole && due) {
		return nil
	}
	disks, err := n.listDisks(w.disks)
	if err != nil {
		return err
	}
	changed := sole != w.sole || !slices.EqualFunc(disks, w.disks, unchangedOrHung)
	w.sole, w.leaving, w.open, w.disks, w.listAt = sole, leaving, open, disks, now.Add(mirrorDisksInterval)
	if !sole {
		n.mirror.End()
		n.mirror.Explain(nil)
		return w.repeatAfter(n.invalidateMirror(disks)) // a disk may have returned with an old pointer
	}
	if at != "" && changed {
		n.mirror.Repoint(disks)
		if !slices.ContainsFunc(disks, func(d mirror.Disk) bool { return d.Path == at }) {
			n.mirror.Detach(errors.New("the disk is missing"))
		}
	}
	if drive, err := driveOf(metaDir(n.cfg)); err == nil {
		n.mirror.Check(disks, drive)
	}
	if now.Before(w.attemptAt) && w.attemptAt.Before(w.listAt) { // a move may be waiting
		w.listAt = w.attemptAt
	}
	n.mirrorCannotMove.Store(at != "" && n.isLeaving(at) && !n.mirrorShouldMove(at, disks))
	if at != "" && now.After(w.attemptAt) && n.mirrorShouldMove(at, disks) {
		n.mirror.Explain(errors.New(health.MirrorMovesFrom + at))
		n.mirror.End()
	}
	if at, _ = n.mirror.Disk(); at != "" || !changed && now.Before(w.attemptAt) {
		return nil
	}
	switch err := n.attachMirror(disks); {
	case err == nil:
		w.attemptAt = time.Now().Add(resumeAfter)
		if at, _ = n.mirror.Disk(); n.mirrorShouldMove(at, disks) { // the other disks have just failed to take it
			w.attemptAt = time.Now().Add(remirrorAfter)
		}
		return nil
	case diskfs.Exhausted(err):
		w.attemptAt = time.Now().Add(resumeAfter)
	default:
		w.attemptAt = time.Now().Add(remirrorAfter)
	}
	return w.repeatAfter(n.invalidateMirror(disks))
}

// unchangedOrHung is false for a disk that has returned from a hang. One that begins to hang needs
// no new pointer.
func unchangedOrHung(now, before mirror.Disk) bool {
	before.Hung = before.Hung || now.Hung
	return now == before
}

// repeatAfter has the next round look at the disks again if err is a lack of resources.
func (w *mirrorWatch) repeatAfter(err error) error {
	if diskfs.Exhausted(err) {
		w.open, w.disks = nil, nil
	}
	return err
}

// mirrorState returns whether the metadata is mirrored, and what has failed or has yet to move.
func (n *Node) mirrorState() (mirrored bool, problem string) {
	if n.mirror == nil {
		return false, ""
	}
	at, err := n.mirror.Disk()
	if err != nil {
		problem = err.Error()
	} else if at != "" && n.isLeaving(at) && !n.mirrorCannotMove.Load() {
		problem = health.MirrorMovesFrom + at
	}
	return at != "" && err == nil, problem
}

// RestoreFromMirror fills the directory of a node that has lost it from the mirror on its data
// disks. It reports whether there was one. The caller holds a [Reservation].
func RestoreFromMirror(cfg *config.Config) (restored bool, err error) {
	if _, err := LoadIdentity(cfg.Dir); !store.Is(err, store.KindNotFound) {
		return false, nil
	}
	disks, err := disksOf(cfg.Disks, nil)
	if err != nil {
		return false, err
	}
	found, err := mirror.Find(disks)
	if found == nil {
		return false, err
	}
	id, err := parseIdentity(found.Identity, "the metadata mirror")
	if err != nil {
		return false, err
	}
	if cfg.Adopt(id.Name, id.Zone); id.Name != cfg.Name {
		return false, conflict("start", fmt.Errorf("the disks belong to node %s, not to %s", id.Name, cfg.Name), "use that name, or other disks")
	}
	found, err = confirmMirror(cfg, id)
	if found == nil {
		return false, err
	}
	id, err = parseIdentity(found.Identity, "the metadata mirror")
	if err != nil {
		return false, err
	}
	// The record of an old copy would take the disks for newer than the mirror.
	if err := os.RemoveAll(filepath.Join(cfg.Dir, mirrorRecordFile)); err != nil {
		return false, err
	}
	if err := durable.MkdirAll(vfs.Default, cfg.Dir, 0o700); err != nil {
		return false, err
	}
	if id.MirrorRestores, err = found.Restore(cfg.Dir, mirroredNames); err != nil {
		return false, fmt.Errorf("restore %s from the metadata mirror: %w", cfg.Dir, err)
	}
	id.MetaMounted = false
	return true, id.Save(cfg.Dir)
}
