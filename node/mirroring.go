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
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/mirror"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// metaMirror mirrors a node's metadata to a data disk while it is the only voter of a Raft group; see
// package mirror. It also keeps an old copy of the directory from running.
type metaMirror struct {
	*member
	replicas *replicas
	disks    *diskSet

	// These are set before start.
	fs             *mirror.FS  // nil unless the node may have the only copy of the metadata
	admissions     *admissions // nil if fs is
	mirroredBefore bool        // a disk had a mirror's pointer at the start
	dirDrive       uint64      // of the metadata; 0 if it is not known

	layout         atomic.Pointer[diskLayout] // that revocations go by
	layoutRecorded bool                       // it is in the identity; after the start, only keepMirrored uses this
	cannotMove     atomic.Bool                // the mirror's disk is leaving, and too few others stay
	keepingFormer  sync.Mutex                 // held while the mirror from before a restore is looked for
}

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

// open runs before the metadata is opened, and leaves an existing mirror as it is: if the
// directory turns out to be damaged, the mirror is what remains.
func (m *metaMirror) open() error {
	if m.opts.MetaFS != nil {
		return nil
	}
	if err := checkDisksUnused(m.disks.configured()); err != nil || m.opts.Credentials == nil {
		return err
	}
	disks, err := disksOf(m.disks.configured(), m.id.Cluster)
	if err != nil {
		return err
	}
	switch restores, err := mirror.ReadRestores(disks); {
	case err != nil:
		return err
	case restores > m.id.MirrorRestores && m.id.NewDir: // it has joined anew
		if err := m.stored.raiseRestores(restores); err != nil {
			return err
		}
	case restores > m.id.MirrorRestores:
		return conflict("open metadata", fmt.Errorf("%s is out of date: the node has since run from a copy of its metadata mirror", m.cfg.Dir),
			"start the node with the directory that it last ran from; if that is lost, keep this one and start it with a new, empty directory, into which it restores the mirror")
	}
	if err := m.checkMirrorIsNotNewer(disks); err != nil {
		return err
	}
	m.layout.Store(cmp.Or(m.id.Layout, &diskLayout{}))
	m.layoutRecorded = m.id.Layout != nil
	// Otherwise only the replicas tell whether it is a sole voter, and which disks are drained.
	if len(m.id.Seeds) == 0 && (m.layoutRecorded || len(disks) == 0) {
		if err := m.checkEnoughDisks(disks); err != nil {
			return err
		}
	}
	m.mirroredBefore = slices.ContainsFunc(disks, hasPointer)
	m.fs = mirror.New(m.cfg.Dir, m.log, m.disks.hangs)
	m.useLayout(m.layout.Load())
	m.fs.Protect(m.mirrorIsNewer)
	m.stored.changed = m.fs.SetIdentity
	m.onClose(m.fs.Close)
	return m.admitAtStart(disks)
}

// checkNoMirror refuses to begin an empty log while the mirror has the one that is missing. The
// node was then the only voter, whatever other nodes it knows.
func (m *metaMirror) checkNoMirror() error {
	if m.fs == nil {
		return nil
	}
	disks, err := disksOf(m.disks.configured(), m.id.Cluster)
	if err != nil {
		return err
	}
	found, err := mirror.Find(disks)
	if found == nil {
		return err
	}
	id, err := parseIdentity(found.Identity, "the metadata mirror")
	if err != nil || id.Incarnation != m.id.Incarnation {
		return err
	}
	return &store.Error{
		Op: "open metadata", Kind: store.KindCorrupt, Resource: metaDir(m.cfg),
		Err:  errors.New("it is missing, and the metadata mirror has the only copy"),
		Hint: "check that its disk is mounted; if it is lost, move " + filepath.Join(m.cfg.Dir, identityFile) + " away to start from the metadata mirror",
	}
}

// soleVoter reports whether this node is the only voter of one of its Raft groups.
func (m *metaMirror) soleVoter() bool {
	return slices.ContainsFunc(m.replicas.Groups(), func(g *raftgroup.Group) bool {
		voters := slices.DeleteFunc(g.Members(), func(v raftgroup.Member) bool { return !v.Voter })
		return len(voters) == 1 && voters[0].Node == m.id.Node
	})
}

// renew replaces or invalidates the mirror. It runs when the replicas have opened, and before
// any command can reach them.
func (m *metaMirror) renew() error {
	if m.fs == nil {
		return nil
	}
	disks, err := disksOf(m.disks.configured(), m.id.Cluster)
	if err != nil {
		return err
	}
	m.dirDrive, _ = driveOf(metaDir(m.cfg)) // attach reports the error
	if m.admissions.incarnation != m.id.Incarnation {
		m.admissions, err = loadAdmissions(m.cfg.Dir, m.id.Incarnation, m.replicas.host.LogLength())
		if err != nil {
			return err
		}
	}
	disks, err = m.admitted(disks)
	if err != nil {
		return err
	}
	if m.soleVoter() {
		if !m.layoutRecorded && m.checkEnoughDisks(disks) != nil {
			layout, err := readLayout(m.root, m.id.Node)
			if err != nil {
				return errors.Join(m.checkEnoughDisks(disks), err)
			}
			m.useLayout(layout)
		}
		if err := m.checkEnoughDisks(disks); err != nil {
			return err
		}
	}
	if err := m.markFailed(disks); err != nil {
		return err
	}
	if m.soleVoter() && m.attach(disks) == nil {
		return nil
	}
	err = m.invalidate(disks)
	if err == nil || diskfs.Exhausted(err) {
		return err
	}
	return conflict("open metadata", fmt.Errorf("too few data disks can record that the metadata mirror is out of date: %w", err),
		"make the node's disks writable; if they have failed for good, mount empty ones in their place and start once with --format-empty-disks")
}

// start keeps the mirror and the progress files current until ctx ends.
func (m *metaMirror) start(ctx context.Context) {
	if m.fs != nil {
		m.running.Go(func() { m.keepMirrored(ctx) })
		m.running.Go(func() { m.keepProgress(ctx) })
	}
}

// hostFS returns the file system of the Raft host; nil is the operating system's.
func (m *metaMirror) hostFS() vfs.FS {
	if m.fs != nil {
		return m.fs
	}
	return m.opts.MetaFS
}

// attach tries each suitable disk until one has the mirror.
func (m *metaMirror) attach(disks []mirror.Disk) error {
	thaw := m.stored.freeze()
	defer thaw()
	identity, err := os.ReadFile(filepath.Join(m.cfg.Dir, identityFile))
	if err != nil {
		return err
	}
	id, err := parseIdentity(identity, identityFile)
	if err != nil {
		return err
	}
	drive, err := driveOf(metaDir(m.cfg))
	if err != nil {
		return err
	}
	able := mirror.Choose(m.stayingDisks(disks), drive)
	for _, d := range mirror.Choose(disks, drive) {
		if !slices.Contains(able, d) {
			able = append(able, d)
		}
	}
	if len(able) == 0 {
		if m.mirroredBefore || wouldAllowMirror(disks, drive) {
			m.fs.Explain(mirror.ErrTooFewDisks)
		}
		return mirror.ErrTooFewDisks
	}
	for _, d := range able {
		err = m.fs.Attach(d, disks, mirror.Contents{Names: mirroredNames, Identity: identity, Restores: id.MirrorRestores})
		if err == nil {
			break
		}
		m.log.Warn("cannot mirror the metadata", "err", err)
	}
	return err
}

// stayingDisks leaves out the disks that hang, have failed, are draining or are marked out.
func (m *metaMirror) stayingDisks(disks []mirror.Disk) []mirror.Disk {
	view := m.root.View()
	return slices.DeleteFunc(mirror.Responding(disks), func(d mirror.Disk) bool {
		if d.Failed {
			return true
		}
		id, _ := look(d.Path) // one that cannot be read has no row
		row := view.Disk(id.Disk)
		return row != nil && (placement.AdminState(row.Admin) != placement.DiskIn || root.Leaves(view.Plan(), m.id.Node, id.Disk))
	})
}

// shouldMove reports whether the mirror is on a disk that hangs, has failed or is leaving, and others can take it.
func (m *metaMirror) shouldMove(at string, disks []mirror.Disk) bool {
	staying := m.stayingDisks(disks)
	if slices.ContainsFunc(staying, func(d mirror.Disk) bool { return d.Path == at }) {
		return false
	}
	drive, err := driveOf(metaDir(m.cfg))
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
func (m *metaMirror) keepMirrored(ctx context.Context) {
	var w mirrorWatch
	for ; ctx.Err() == nil; retry.Sleep(ctx, pathInterval) {
		err := m.follow(&w)
		if errors.Is(err, errOutOfDate) {
			return
		}
		if err != nil && !diskfs.Exhausted(err) {
			m.log.Error("cannot invalidate an old metadata mirror", "err", err)
		}
		_ = m.recordLayout() // the probes report a directory that takes no writes
	}
}

func (m *metaMirror) follow(w *mirrorWatch) error {
	sole := m.soleVoter()
	open := m.disks.data.ByID()
	now := time.Now()
	at, _ := m.fs.Disk()
	due := now.After(w.listAt) || at == "" && now.After(w.attemptAt)
	leaving := 0
	for id := range open {
		if placement.AdminState(m.root.View().Disk(id).GetAdmin()) != placement.DiskIn {
			leaving++
		}
	}
	if sole == w.sole && leaving == w.leaving && maps.Equal(open, w.open) && !(sole && due) {
		return nil
	}
	disks, err := m.listDisks(w.disks)
	if err != nil {
		return err
	}
	changed := sole != w.sole || !slices.EqualFunc(disks, w.disks, unchangedOrHung)
	w.sole, w.leaving, w.open, w.disks, w.listAt = sole, leaving, open, disks, now.Add(mirrorDisksInterval)
	if !sole {
		m.fs.End()
		m.fs.Explain(nil)
		return w.repeatAfter(m.invalidate(disks)) // a disk may have returned with an old pointer
	}
	if at != "" && changed {
		m.fs.Repoint(disks)
		if !slices.ContainsFunc(disks, func(d mirror.Disk) bool { return d.Path == at }) {
			m.fs.Detach(errors.New("the disk is missing"))
		}
	}
	if drive, err := driveOf(metaDir(m.cfg)); err == nil {
		m.fs.Check(disks, drive)
	}
	if now.Before(w.attemptAt) && w.attemptAt.Before(w.listAt) { // a move may be waiting
		w.listAt = w.attemptAt
	}
	m.cannotMove.Store(at != "" && m.isLeaving(at) && !m.shouldMove(at, disks))
	if at != "" && now.After(w.attemptAt) && m.shouldMove(at, disks) {
		m.fs.Explain(mirrorMove{at})
		m.fs.End()
	}
	at, _ = m.fs.Disk()
	if at != "" || !changed && now.Before(w.attemptAt) {
		return nil
	}
	switch err := m.attach(disks); {
	case err == nil:
		w.attemptAt = time.Now().Add(resumeAfter)
		at, _ = m.fs.Disk()
		if m.shouldMove(at, disks) { // the other disks have just failed to take it
			w.attemptAt = time.Now().Add(remirrorAfter)
		}
		return nil
	case diskfs.Exhausted(err):
		w.attemptAt = time.Now().Add(resumeAfter)
	default:
		w.attemptAt = time.Now().Add(remirrorAfter)
	}
	return w.repeatAfter(m.invalidate(disks))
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

// mirrorMove is the state of a mirror that has yet to leave a disk.
type mirrorMove struct{ from string }

func (m mirrorMove) Error() string { return "the mirror is moving from " + m.from }

// problem returns what has failed or has yet to move, or nil.
func (m *metaMirror) problem() error {
	if m.fs == nil {
		return nil
	}
	at, err := m.fs.Disk()
	if err == nil && at != "" && m.isLeaving(at) && !m.cannotMove.Load() {
		return mirrorMove{at}
	}
	return err
}

// state returns whether the metadata is mirrored, and what has failed or has yet to move.
func (m *metaMirror) state() (mirrored bool, problem string) {
	if m.fs == nil {
		return false, ""
	}
	at, err := m.fs.Disk()
	why := m.problem()
	if why != nil {
		problem = why.Error()
	}
	return at != "" && err == nil, problem
}

// report adds to a report what plans and health checks need beside state.
func (m *metaMirror) report(r *pb.ReportReply) {
	if err := m.missingMirrorDisk(); err != nil && m.isReady() {
		r.CollectionHeld = err.Error()
	}
	move, _ := errors.AsType[mirrorMove](m.problem())
	r.MirrorLeaves = move.from
	r.MetaDrive = m.dirDrive
	r.UnrecordedDrains = m.unrecordedDrains()
}
