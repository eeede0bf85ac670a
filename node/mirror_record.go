package node

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/mirror"
)

// mirrorRecordFile is written from cluster version 4 on: release 0.2.0 would not keep it current.
const mirrorRecordFile = "mirror.json"

// mirrorRecord is what the directory knows of its last mirror. It decides whether the node may
// start while the mirror cannot be read.
type mirrorRecord struct {
	mirror.Stamp
	Named bool `json:"named"` // pointers may still call the mirror exact
	// Unread has the mirrors that could not be read at a start, with the length of the log then.
	Unread map[string]uint64 `json:"unread,omitempty"`
}

func ownerOf(id *Identity) string { return hex.EncodeToString(id.Incarnation[:]) }

func (n *Node) mirrorRecordPath() string { return filepath.Join(n.cfg.Dir, mirrorRecordFile) }

// loadMirrorRecord returns a record without an owner if there is none.
func (n *Node) loadMirrorRecord() (r mirrorRecord, err error) {
	b, err := os.ReadFile(n.mirrorRecordPath())
	if errors.Is(err, fs.ErrNotExist) {
		return r, nil
	}
	if err == nil {
		err = json.Unmarshal(b, &r)
	}
	if err != nil {
		return r, fmt.Errorf("read %s (remove it if it is damaged): %w", n.mirrorRecordPath(), err)
	}
	return r, nil
}

func (n *Node) saveMirrorRecord(r mirrorRecord) error {
	b, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return writeDurably(n.mirrorRecordPath(), b)
}

// nextMirrorStamp records the stamp of a mirror that is about to be attached.
func (n *Node) nextMirrorStamp(id *Identity) (mirror.Stamp, error) {
	if n.ClusterVersion() < version.V4 {
		return mirror.Stamp{}, nil
	}
	r, err := n.loadMirrorRecord()
	if err != nil {
		return mirror.Stamp{}, err
	}
	r.Stamp = mirror.Stamp{Owner: ownerOf(id), Number: max(r.Number+1, uint64(time.Now().UnixMilli()))}
	return r.Stamp, n.saveMirrorRecord(r)
}

// recordMirror notes whether pointers name a mirror.
func (n *Node) recordMirror(named bool) {
	r, err := n.loadMirrorRecord()
	if err == nil && r.Owner != "" && r.Named != named {
		r.Named = named
		err = n.saveMirrorRecord(r)
	}
	if err != nil {
		n.log.Warn("cannot record the state of the metadata mirror", "err", err)
	}
}

// hadMirror reports whether the directory was ever mirrored, as far as it knows.
func (n *Node) hadMirror() bool {
	r, _ := n.loadMirrorRecord() // one that cannot be read says nothing
	return r.Owner != ""
}

// invalidateMirror is [mirror.Invalidate], and records it if it has reached a pointer.
func (n *Node) invalidateMirror(disks []mirror.Disk) error {
	if err := mirror.Invalidate(disks); err != nil {
		return err
	}
	found, stamp, err := mirror.Newest(disks)
	if found && stamp.Owner == "" {
		n.recordMirror(false)
	}
	return err
}

// checkMirrorRecord refuses to start if a mirror that is away would later pass for exact although
// it is not, or would be deleted although it is newer than the directory.
func (n *Node) checkMirrorRecord(disks []mirror.Disk) error {
	r, err := n.loadMirrorRecord()
	if err != nil || r.Owner != ownerOf(n.id) {
		return err
	}
	found, stamp, err := mirror.Newest(disks)
	if err != nil {
		return err
	}
	if r.Named && !found {
		return conflict("open metadata", errors.New("all disks that know of the metadata mirror are missing, so it cannot be marked as out of date"),
			"mount at least one of the node's disks; if all are lost for good, remove "+n.mirrorRecordPath())
	}
	if stamp.Owner != r.Owner || stamp.Number <= r.Number {
		return nil
	}
	if readable, _ := mirror.Find(disks); readable != nil {
		return nil // checkMirrorIsNotNewer has compared them
	}
	return conflict("open metadata", fmt.Errorf("%s is out of date: the node has since made a newer metadata mirror, which cannot be read", n.cfg.Dir),
		"mount all disks, and start the node with the directory that it last ran from; if that and the mirror are lost, remove "+
			n.mirrorRecordPath()+" to go on without the later changes")
}
