package node

import (
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/mirror"
	"github.com/cairn-storage/cairn/store"
)

// identityStore changes the identity in the directory of a running node.
type identityStore struct {
	dir string

	mu      sync.Mutex        // held while the file changes
	changed func(file []byte) // may be nil; set before the node starts a goroutine that amends
}

// amend changes the identity in the node's directory. A crash leaves the old one or
// the new one.
func (s *identityStore) amend(change func(*Identity)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	id, err := LoadIdentity(s.dir)
	if err != nil {
		return err
	}
	change(id)
	path := filepath.Join(s.dir, identityFile)
	if err := id.write(path); err != nil || s.changed == nil {
		return err
	}
	b, err := os.ReadFile(path)
	if err == nil {
		s.changed(b)
	}
	return err
}

// freeze keeps the file as it is until thaw is called.
func (s *identityStore) freeze() (thaw func()) {
	s.mu.Lock()
	return s.mu.Unlock
}

func (s *identityStore) recordedEra() (store.Era, error) {
	id, err := LoadIdentity(s.dir)
	if err != nil {
		return 0, err
	}
	return id.Era, nil
}

// adoptRestores keeps a disk that comes from another node from making this directory seem out of
// date at the next start.
func (s *identityStore) adoptRestores(d config.Disk) error {
	restores, err := mirror.ReadRestores([]mirror.Disk{{Path: d.Path}})
	if err != nil || restores == 0 {
		return err
	}
	return s.raiseRestores(restores)
}

func (s *identityStore) raiseRestores(restores uint64) error {
	return s.amend(func(id *Identity) { id.MirrorRestores = max(id.MirrorRestores, restores) })
}

// hasFailed reports whether the node has recorded a failure of a disk.
func (s *identityStore) hasFailed(uuid [16]byte) (bool, error) {
	id, err := LoadIdentity(s.dir)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(id.FailedDisks, func(h hexBytes) bool { return h.is(uuid) }), nil
}

func (s *identityStore) forgetFailure(uuid [16]byte) error {
	return s.amend(func(id *Identity) { id.FailedDisks = withoutDisk(id.FailedDisks, uuid) })
}
