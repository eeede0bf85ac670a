package node

import (
	"encoding/hex"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/mirror"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/raftlog"
	"github.com/cairn-storage/cairn/store"
)

// A directory that was put back from a backup lacks later changes, and would have their data
// collected. So a disk is admitted before it is opened or gets a pointer: its progress file and its
// mirrors are compared with the directory. If they are newer, the node does not start, or stops.
// The disk is left as it is, so that the next start finds the same.

var (
	errOutOfDate = errors.New("is out of date")
	// errNotCompared keeps a mirror of which neither the log nor a record says that it is older.
	errNotCompared = errors.New("the mirror cannot be compared with the directory")
)

// mirroredMeta returns the copy of DIR/meta in a mirror.
func (m *metaMirror) mirroredMeta(dir string) string {
	return filepath.Join(dir, filepath.Base(metaDir(m.cfg)))
}

// checkMirrorIsNotNewer refuses a directory that is older than the mirror that the pointers name.
func (m *metaMirror) checkMirrorIsNotNewer(disks []mirror.Disk) error {
	_, dir, err := mirror.Locate(disks)
	if err != nil || dir == "" {
		return err
	}
	incarnation := m.id.Incarnation
	lag, err := readDisk(mirror.DiskOf(dir), func() (raftgroup.MirrorLag, error) {
		return raftgroup.CompareWithMirror(metaDir(m.cfg), m.mirroredMeta(dir), incarnation)
	})
	switch {
	case errors.Is(err, errNoResponse): // it is compared when it is admitted
		return nil
	case err != nil:
		return err
	case !lag.Old:
		return lag.CatchUp()
	}
	return conflict("open metadata", fmt.Errorf("%s %w: its metadata mirror has later changes", m.cfg.Dir, errOutOfDate),
		"start the node with the directory that it last ran from; if that is lost, mount all disks and move "+
			filepath.Join(m.cfg.Dir, identityFile)+" away to start from the metadata mirror")
}

// admitAtStart runs before the log is opened, and so before it grows.
func (m *metaMirror) admitAtStart(disks []mirror.Disk) error {
	length, err := raftgroup.LogLength(metaDir(m.cfg), m.id.Incarnation)
	if diskfs.Exhausted(err) {
		return err
	}
	if err != nil { // the host reports a damaged log
		length = 0
	}
	m.admissions, err = loadAdmissions(m.cfg.Dir, m.id.Incarnation, length)
	if err != nil {
		return err
	}
	if _, err := m.admitted(disks); err != nil {
		return err
	}
	create := length > 0 && len(m.id.Seeds) == 0 && !m.isOldCluster()
	if err := m.admissions.save(create); err != nil { // a full disk must not stop the start
		m.log.Warn("cannot record which disks the node has started with", "err", err)
	}
	return nil
}

// admitted admits the disks, and leaves out those that cannot be read.
func (m *metaMirror) admitted(disks []mirror.Disk) (passed []mirror.Disk, err error) {
	for _, d := range disks {
		found, err := look(d.Path)
		if err == nil {
			err = m.admitDisk(d.Path, found.UUID)
		}
		switch {
		case err == nil:
			passed = append(passed, d)
		case errors.Is(err, errOutOfDate), diskfs.Exhausted(err):
			return nil, err
		}
	}
	return passed, nil
}

// admitDisk fails unless the disk at a path knows of no change that the directory lacks.
func (m *metaMirror) admitDisk(path string, uuid [16]byte) error {
	a := m.admissions
	if a == nil {
		return nil
	}
	hasLog := a.atStart > 0 || m.id.Fresh // the host reports one that is lost
	if hasLog && !a.has(uuid) {
		newer, err := readDisk(path, func() ([]string, error) { return m.newerOn(a, path, uuid) })
		if err != nil {
			return err
		}
		// Another goroutine may have admitted the disk meanwhile, and written to it.
		if len(newer) > 0 && !a.has(uuid) {
			return m.stopOutOfDate(newer)
		}
	}
	if !a.has(uuid) {
		if err := m.keepFormerMirrors(); err != nil {
			return err
		}
	}
	a.add(path, uuid)
	return nil
}

// newerOn returns the mirrors and the progress file of a disk that are ahead of the directory.
func (m *metaMirror) newerOn(a *admissions, path string, uuid [16]byte) (newer []string, err error) {
	dirs, err := mirror.Generations(path)
	if diskfs.Transient(err) {
		return nil, err
	}
	for _, dir := range dirs {
		ahead, err := m.isAhead(a, dir, uuid)
		if diskfs.Transient(err) { // a damaged one is kept; see mirrorIsNewer
			return nil, err
		}
		if ahead {
			newer = append(newer, dir)
		}
	}
	file := filepath.Join(path, progressName(a.incarnation))
	length, err := readProgress(file)
	if length > a.limit(uuid) {
		newer = append(newer, file)
	}
	return newer, err
}

// isAhead reports whether the mirror of an earlier process has a write that the directory lacks.
func (m *metaMirror) isAhead(a *admissions, dir string, uuid [16]byte) (bool, error) {
	end, err := raftgroup.LogEnd(m.mirroredMeta(dir), a.incarnation)
	if err != nil || end.Frame == 0 {
		return false, err
	}
	if end.Frame > a.atStart {
		return true, nil
	}
	has, err := raftgroup.LogHas(metaDir(m.cfg), end)
	switch {
	case err == nil:
		return !has, nil
	case end.Frame > a.limit(uuid):
		return true, nil
	case errors.Is(err, raftlog.ErrReclaimed):
		return false, errNotCompared
	}
	return false, err
}

// mirrorIsNewer is the test of [mirror.FS.Protect]. A mirror may have become readable since its
// disk was admitted.
func (m *metaMirror) mirrorIsNewer(dir string) (bool, error) {
	if m.isBookmarked(dir) {
		return false, errNotCompared
	}
	found, err := look(mirror.DiskOf(dir))
	if err != nil {
		return false, err
	}
	// The mirror of a later restore has another log, and so no length to compare.
	_, era, err := survivingDisks(&config.Config{Disks: []config.Disk{{Path: mirror.DiskOf(dir)}}}, m.id)
	if err != nil || era > max(m.id.Era, store.Era(m.root.View().Cluster().Era)) {
		return false, errors.Join(errNotCompared, err)
	}
	ahead, err := m.isAhead(m.admissions, dir, found.UUID)
	if ahead {
		return true, m.stopOutOfDate([]string{dir})
	}
	if errors.Is(err, errNotCompared) && !m.isOldCluster() { // the limit is on record
		return false, nil
	}
	return false, err
}

// stopOutOfDate has the node acknowledge no more changes and stop. It returns the reason.
func (m *metaMirror) stopOutOfDate(newer []string) error {
	err := conflict("open metadata",
		fmt.Errorf("%s %w: it lacks changes that are recorded in %s", m.cfg.Dir, errOutOfDate, strings.Join(newer, " and ")),
		"start the node with the directory that it last ran from; if that is lost or damaged, keep all disks as they are, "+
			`and follow "An old copy of the directory" in docs/operate/failures.md`)
	m.fatal(err)
	m.fs.Halt(err)
	return err
}

// missingMirrorDisk fails while a disk that may have a newer mirror has not been seen since the start.
func (m *metaMirror) missingMirrorDisk() error {
	paths := m.missingMirrorPaths()
	if len(paths) == 0 {
		return nil
	}
	return fmt.Errorf("%s may have a newer metadata mirror, and has been missing since the start", paths[0])
}

func (m *metaMirror) missingMirrorPaths() (paths []string) {
	if !m.mirroredBefore || !m.soleVoter() {
		return nil
	}
	for _, d := range m.disks.configured() {
		if !m.admissions.hasPath(d.Path) && !isDrained(m.root.View(), m.diskRowAt(d.Path), m.disks.data.Sound(d.Path)) {
			paths = append(paths, d.Path)
		}
	}
	return paths
}

// mayBeOldCopy reports whether nothing vouches for the directory: a disk that may have a newer mirror
// has been away since before the [mirrorRecord] began, and so before the progress files did.
func (m *metaMirror) mayBeOldCopy() bool {
	return slices.ContainsFunc(m.missingMirrorPaths(), func(path string) bool {
		row := m.diskRowAt(path)
		_, recorded := m.admissions.limits.Away[hex.EncodeToString(row.GetUuid())]
		return row != nil && !recorded // a path that never had a disk has no mirror
	})
}
