package node

import (
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	witnessFile   = "peers.json"
	witnessFormat = 1
)

// witnessState is DIR/peers.json. See "Clones and old images" in the package's comment.
type witnessState struct {
	Format int `json:"format"`
	// Checkpoints are this node's counters, one for each peer. A peer only ever learns a value
	// that is durable.
	Checkpoints map[placement.NodeID]uint64 `json:"checkpoints"`
	// Witnessed are the highest counters that peers have announced, by their incarnation.
	Witnessed map[placement.NodeID]map[string]uint64 `json:"witnessed"`
	// Outdated is the incarnation of this node that was found to be an old image.
	Outdated string `json:"outdated,omitempty"`
}

// witness keeps the counters, and knows with which processes the handshake is done.
type witness struct {
	run  uint64 // names this process
	fs   vfs.FS
	path string

	seeds []placement.NodeID // as at the start

	saving sync.Mutex // held while the file is written

	mu        sync.RWMutex
	state     witnessState
	dirty     bool
	trusted   map[placement.NodeID]uint64 // the run of each peer, since the handshake
	newcomer  bool                        // a peer was trusted since the last checkpoint
	duplicate bool                        // another process is this node
}

func openWitness(fs vfs.FS, dir string) (*witness, error) {
	var run [8]byte
	rand.Read(run[:]) // never fails
	w := &witness{
		run: binary.BigEndian.Uint64(run[:]) | 1, fs: fs, path: fs.PathJoin(dir, witnessFile), trusted: map[placement.NodeID]uint64{},
		state: witnessState{Format: witnessFormat, Checkpoints: map[placement.NodeID]uint64{}, Witnessed: map[placement.NodeID]map[string]uint64{}},
	}
	f, err := fs.Open(w.path)
	if errors.Is(err, os.ErrNotExist) {
		return w, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	b, err := io.ReadAll(f)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", w.path, err)
	}
	switch err := json.Unmarshal(b, &w.state); {
	case err == nil && w.state.Format > witnessFormat:
		return nil, &store.Error{Op: "read", Kind: store.KindUnknownFormat, Resource: w.path, Hint: "a newer version of cairn wrote it; use that version"}
	case err != nil || w.state.Checkpoints == nil || w.state.Witnessed == nil:
		return nil, &store.Error{
			Op: "read", Kind: store.KindCorrupt, Resource: w.path, Err: err,
			Hint: "delete the file: the node then copies its metadata from the others",
		}
	}
	return w, nil
}

// stateFor returns what this node tells a peer in a handshake.
func (w *witness) stateFor(peer placement.NodeID, incarnation string) *pb.HandshakeState {
	w.mu.RLock()
	defer w.mu.RUnlock()
	return &pb.HandshakeState{Run: w.run, Incarnation: incarnation, Checkpoint: w.state.Checkpoints[peer], Witnessed: maps.Clone(w.state.Witnessed[peer])}
}

// meet takes in a peer's side of a handshake. It reports false if the peer has witnessed a
// counter of this incarnation that this node has not reached: then this node is an old image.
func (w *witness) meet(peer placement.NodeID, incarnation string, theirs *pb.HandshakeState) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if theirs.GetWitnessed()[incarnation] > w.state.Checkpoints[peer] {
		return false
	}
	if theirs.GetCheckpoint() > w.state.Witnessed[peer][theirs.GetIncarnation()] {
		seen := map[string]uint64{} // the old map may be on its way to the file
		maps.Copy(seen, w.state.Witnessed[peer])
		seen[theirs.Incarnation] = theirs.Checkpoint
		w.state.Witnessed[peer], w.dirty = seen, true
	}
	if w.trusted[peer] != theirs.GetRun() {
		w.trusted[peer], w.newcomer = theirs.GetRun(), true
	}
	return true
}

// trustedRun returns the process of a peer with which the handshake is done, or 0.
func (w *witness) trustedRun(peer placement.NodeID) uint64 {
	w.mu.RLock()
	defer w.mu.RUnlock()
	return w.trusted[peer]
}

// distrust requires a new handshake with a peer.
func (w *witness) distrust(peer placement.NodeID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.trusted, peer)
}

// takeNewcomer reports whether a handshake with a new process was done since the last call.
func (w *witness) takeNewcomer() (was bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	was, w.newcomer = w.newcomer, false
	return was
}

func (w *witness) setOutdated(incarnation string) (news bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	news = w.state.Outdated != incarnation
	w.state.Outdated, w.dirty = incarnation, w.dirty || news
	return news
}

func (w *witness) setDuplicate() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.duplicate = true
}

// standing reports whether this process is an old image of an incarnation, and whether it is a
// second process of its node. Either excludes it from Raft.
func (w *witness) standing(incarnation string) (outdated, duplicate bool) {
	w.mu.RLock()
	defer w.mu.RUnlock()
	return w.state.Outdated == incarnation, w.duplicate
}

// save writes what has changed, and advances the counters for some peers. The counter for a peer
// stands still until that peer has checked it in this run: otherwise an old image could catch up
// with the peer's memory by being restarted.
func (w *witness) save(advance []placement.NodeID) error {
	w.saving.Lock()
	defer w.saving.Unlock()
	w.mu.Lock()
	next, dirty := w.state, w.dirty
	next.Checkpoints, next.Witnessed, w.dirty = maps.Clone(next.Checkpoints), maps.Clone(next.Witnessed), false
	for _, peer := range advance {
		if w.trusted[peer] != 0 {
			next.Checkpoints[peer]++
			dirty = true
		}
	}
	w.mu.Unlock()
	if !dirty {
		return nil
	}
	err := w.write(&next)
	w.mu.Lock()
	defer w.mu.Unlock()
	if err != nil {
		w.dirty = true
		return fmt.Errorf("write %s: %w", w.path, err)
	}
	w.state.Checkpoints = next.Checkpoints
	return nil
}

// write replaces the file. A crash leaves the old one or the new one.
func (w *witness) write(state *witnessState) error {
	b, err := json.Marshal(state)
	if err != nil {
		return err
	}
	f, err := w.fs.Create(w.path+".new", vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = f.Write(append(b, '\n'))
	err = errors.Join(err, f.Sync(), f.Close())
	if err != nil {
		return err
	}
	if err := w.fs.Rename(w.path+".new", w.path); err != nil {
		return err
	}
	return durable.SyncDir(w.fs, w.fs.PathDir(w.path))
}
