package node

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/cairn-storage/cairn/node/raftgroup"
)

// mirrorRecordFile has the [mirrorRecord]. An old cluster gets it only once it is raised, because until
// then it can go back to a release that would not keep the file current.
const mirrorRecordFile = "mirror.json"

// mirrorRecord says how much of the directory's Raft log each disk can have seen. The log of an old
// copy grows while a disk is away, so its present length does not tell.
type mirrorRecord struct {
	Owner   string            `json:"owner"`             // the incarnation
	Since   uint64            `json:"since"`             // the limit of disks that are not listed
	Away    map[string]uint64 `json:"away,omitempty"`    // by UUID: the length at the first start without it
	Current []string          `json:"current,omitempty"` // the UUIDs that the last process admitted
}

// admissions are the disks that this process has compared with its directory; see admitDisk.
type admissions struct {
	path        string
	incarnation raftgroup.Incarnation
	atStart     uint64       // the length of the log; 0 if there was none
	limits      mirrorRecord // as of the start, when all disks count as away

	saving sync.Mutex
	saved  []byte // the file's contents

	mu       sync.Mutex
	admitted map[string]bool // by UUID
	paths    map[string]bool // at which a disk was admitted
}

// loadAdmissions reads the record in dir. One of another log is ignored.
func loadAdmissions(dir string, inc raftgroup.Incarnation, length uint64) (*admissions, error) {
	a := &admissions{
		path: filepath.Join(dir, mirrorRecordFile), incarnation: inc, atStart: length,
		limits:   mirrorRecord{Owner: hex.EncodeToString(inc[:]), Since: length, Away: map[string]uint64{}},
		admitted: map[string]bool{}, paths: map[string]bool{},
	}
	b, err := os.ReadFile(a.path)
	if errors.Is(err, fs.ErrNotExist) {
		return a, nil
	}
	var r mirrorRecord
	if err == nil {
		err = json.Unmarshal(b, &r)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s (remove it if it is damaged): %w", a.path, err)
	}
	if r.Owner != a.limits.Owner || length == 0 {
		return a, nil
	}
	a.saved = b
	a.limits.Since = r.Since
	maps.Copy(a.limits.Away, r.Away)
	for _, uuid := range r.Current {
		a.limits.Away[uuid] = length
	}
	return a, nil
}

// limit returns the greatest length of the log that earlier processes can have shown a disk.
func (a *admissions) limit(uuid [16]byte) uint64 {
	length, listed := a.limits.Away[hex.EncodeToString(uuid[:])]
	if !listed {
		length = a.limits.Since
	}
	return min(length, a.atStart)
}

func (a *admissions) has(uuid [16]byte) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.admitted[hex.EncodeToString(uuid[:])]
}

func (a *admissions) hasPath(path string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.paths[path]
}

func (a *admissions) add(path string, uuid [16]byte) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.admitted[hex.EncodeToString(uuid[:])] = true
	a.paths[path] = true
}

// save makes the admissions durable. Without create it only updates a record that exists.
func (a *admissions) save(create bool) error {
	a.saving.Lock()
	defer a.saving.Unlock()
	if a.saved == nil && !create {
		return nil
	}
	r := a.limits
	a.mu.Lock()
	r.Current = slices.Sorted(maps.Keys(a.admitted))
	a.mu.Unlock()
	r.Away = maps.Clone(r.Away)
	for _, uuid := range r.Current {
		delete(r.Away, uuid)
	}
	b, err := json.Marshal(r)
	if err != nil || bytes.Equal(b, a.saved) {
		return err
	}
	if err := writeDurably(a.path, b); err != nil {
		return err
	}
	a.saved = b
	return nil
}
