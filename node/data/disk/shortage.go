package disk

import (
	"cmp"
	"context"
	"fmt"
	"hash/fnv"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairn-storage/cairn/internal/bootid"
	"github.com/cairn-storage/cairn/internal/diskfs"
)

// shortPercent: a disk is short of space when clients can write less of its capacity.
const shortPercent = 15

// shortage is the state with which a disk handles a lack of space.
type shortage struct {
	floor      atomic.Int64 // see LeaveFree
	compacting sync.Mutex   // held by whoever compacts
	stuck      atomic.Bool  // the last compaction failed

	identify   sync.Once
	filesystem uint64
}

// Space is what clients can still write to a disk, in bytes of shards.
type Space struct {
	Room uint64
	// Filesystem is equal for disks that share one; 0 if unknown. Together they can take
	// FilesystemRoom bytes.
	Filesystem     uint64
	FilesystemRoom uint64
	// Short reports that Room is a small part of the capacity.
	Short bool
	// Compactable is what [Disk.Reclaim] would free. It is 0 unless the disk is Short.
	Compactable uint64
	// WithReserve is the room for writes that may use the reserve. Reserve is what they have left
	// at the moment when Room becomes 0.
	WithReserve, Reserve Rooms
}

// Rooms is a room of a disk, and the same for all disks on its filesystem together.
type Rooms struct{ Disk, Filesystem uint64 }

func roomsOf(disk, filesystem int64) Rooms {
	return Rooms{uint64(max(disk, 0)), uint64(max(filesystem, 0))}
}

// EstimateSpace returns the space of a disk of which only capacity and free bytes are known.
func EstimateSpace(capacity, free int64) Space {
	return room{capacity: capacity, free: free, fsFree: free}.space()
}

func (r room) space() Space {
	margin := r.capacity*reservePercent/100 + nextShard(r.capacity)
	fsRoom := r.fsFree - max(margin, r.clientFloor()+nextShard(r.capacity))
	own := min(r.free-margin, fsRoom) // negative inside the reserve
	kept := r.capacity * privilegedPercent / 100
	fsPrivileged := r.fsFree - max(kept, r.floor/2)
	ownPrivileged := min(r.free-kept, fsPrivileged)
	return Space{
		Room: uint64(max(own, 0)), FilesystemRoom: uint64(max(fsRoom, 0)), Short: max(own, 0) < r.capacity/100*shortPercent,
		WithReserve: roomsOf(ownPrivileged, fsPrivileged), Reserve: roomsOf(ownPrivileged-own, fsPrivileged-own),
	}
}

// Space measures the disk. An error, as that of a closed disk, does not mean that it is full.
func (d *Disk) Space() (Space, error) {
	if err := d.begin(); err != nil {
		return Space{}, err
	}
	defer d.end()
	r := d.measure()
	if r.err != nil {
		return Space{}, r.err
	}
	s := r.space()
	s.Filesystem = d.Filesystem()
	if !s.Short || d.shortage.stuck.Load() || d.Failed() != nil {
		return s, nil
	}
	for _, seg := range d.closed() {
		if worth, fits := d.worthCompactingIn(r, seg); worth && fits {
			d.segs.mu.Lock()
			s.Compactable += uint64(max(seg.size-seg.punched-seg.live, 0))
			d.segs.mu.Unlock()
		}
	}
	return s, nil
}

// Reclaim compacts segments now, unless that is happening already.
func (d *Disk) Reclaim(ctx context.Context) error {
	if err := d.begin(); err != nil {
		return err
	}
	defer d.end()
	if !d.shortage.compacting.TryLock() {
		return nil
	}
	defer d.shortage.compacting.Unlock()
	return d.compactAll(ctx)
}

// LeaveFree keeps n bytes of the filesystem free for another user, the node's metadata.
// Clients stop earlier still. Writes that may use the reserve may use half of them, and
// compaction all.
func (d *Disk) LeaveFree(n int64) { d.shortage.floor.Store(n) }

// Filesystem returns [FilesystemOf] the disk's directory; 0 for a disk in memory.
func (d *Disk) Filesystem() uint64 {
	d.shortage.identify.Do(func() {
		if d.vol.index == vfs.Default {
			d.shortage.filesystem = FilesystemOf(filepath.Dir(d.vol.indexDir))
		}
	})
	return d.shortage.filesystem
}

// FilesystemOf returns a number that is equal for all directories of one mounted
// filesystem or pool, and differs between hosts; 0 if the directory does not exist.
func FilesystemOf(dir string) uint64 {
	at, err := diskfs.Locate(dir)
	if err != nil {
		return 0
	}
	host, err := bootid.Read()
	if err != nil {
		host, _ = os.Hostname() // an empty name only makes the figure of free space lower
	}
	h := fnv.New64a()
	fmt.Fprintf(h, "%s/%s", host, cmp.Or(at.Pool, fmt.Sprint(at.Device)))
	return h.Sum64() | 1
}
