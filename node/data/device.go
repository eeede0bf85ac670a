package data

import (
	"crypto/rand"
	"fmt"
	"hash/fnv"
	"sync"

	"github.com/cairn-storage/cairn/internal/bootid"
	"github.com/cairn-storage/cairn/internal/diskfs"
	pb "github.com/cairn-storage/cairn/proto"
)

// kernel names the running kernel, in whichever container. Where its boot id is hidden it
// names this process, so that the disks of one node can still be compared.
var kernel = sync.OnceValue(func() string {
	if boot, err := bootid.Read(); err == nil {
		return boot
	}
	return rand.Text()
})

// deviceOf returns a number that is the same for all directories of one filesystem or pool of one
// running kernel, and one that is the same for all filesystems on one drive within a scope;
// 0 if that cannot be told.
func deviceOf(at diskfs.Location, scope string) (filesystem, drive uint64) {
	if at.Drive == "" {
		return 0, 0
	}
	return hash(kernel(), at.Filesystem()), hash(kernel(), scope, at.Drive)
}

func hash(parts ...string) uint64 {
	h := fnv.New64a()
	fmt.Fprintf(h, "%q", parts)
	return h.Sum64()
}

// DriveOf returns a number that is the same for all paths on one physical device or pool.
func DriveOf(path string) (uint64, error) {
	at, err := diskfs.Locate(path)
	_, drive := deviceOf(at, "")
	return drive, err
}

// sizePools gives the disks on datasets of one ZFS pool the size that they have together: the data
// of each dataset, and the free space once. beats are those of disks, in the same order.
func sizePools(disks []member, beats []*pb.DiskBeat) {
	used, free := map[string]uint64{}, map[string]uint64{}
	counted := map[uint64]bool{}
	for i, d := range disks {
		if b := beats[i]; d.location.PartOfPool && !counted[d.location.Device] {
			counted[d.location.Device] = true
			used[d.location.Pool] += b.FsBytes - min(b.FsFree, b.FsBytes)
			free[d.location.Pool] = max(free[d.location.Pool], b.FsFree)
		}
	}
	for i, d := range disks {
		if d.location.PartOfPool {
			beats[i].FsBytes = used[d.location.Pool] + free[d.location.Pool]
		}
	}
}
