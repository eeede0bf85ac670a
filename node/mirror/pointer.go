package mirror

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/internal/durable"
)

const (
	folder        = "metadata"
	pointerName   = "pointer"
	pointerFormat = 1
	// pointerTimeout is how long a disk may take to store a pointer.
	pointerTimeout = 10 * time.Second
	// failedTimeout is how long a disk that has failed may take, if there are others.
	failedTimeout = time.Second
	// descriptorTimeout is how long an operation waits for a descriptor.
	descriptorTimeout = 3 * time.Second
)

// pointer says which generation is exact.
type pointer struct {
	Format     int    `json:"format"`
	Sequence   uint64 `json:"sequence"`
	Generation string `json:"generation,omitempty"` // empty: none
	Key        []byte `json:"key,omitempty"`        // absent on the drive of the generation
	Restores   uint64 `json:"restores,omitempty"`

	unread error // a lack of resources kept it from being read
}

// eachDisk runs f for all disks at once, and returns the results that come in time. It waits for
// disks that hang only if there are no others, and briefly for those that have failed.
func eachDisk[T any](disks []Disk, f func(Disk) T) (results []T) {
	allHung := len(Responding(disks)) == 0
	done := make(chan T, len(disks))
	doneFailed := make(chan T, len(disks))
	anySound := slices.ContainsFunc(disks, func(d Disk) bool { return !d.Hung && !d.Failed })
	awaited, awaitedFailed := 0, 0
	for _, d := range disks {
		switch {
		case d.Hung && !allHung:
			go f(d)
		case d.Failed && anySound:
			awaitedFailed++
			go func() { doneFailed <- f(d) }()
		default:
			awaited++
			go func() { done <- f(d) }()
		}
	}
	results = collect(done, awaited, pointerTimeout)
	return append(results, collect(doneFailed, awaitedFailed, failedTimeout)...)
}

// collect returns up to n results, as many as come within the limit.
func collect[T any](done <-chan T, n int, limit time.Duration) (results []T) {
	late := time.After(limit)
	for range n {
		select {
		case r := <-done:
			results = append(results, r)
		case <-late:
			return results
		}
	}
	return results
}

// newestPointer returns the pointer that counts, with its key if some disk has that. Its Sequence
// is 0 if no disk has one. It fails if a lack of resources hides a pointer.
func newestPointer(disks []Disk) (newest pointer, err error) {
	for _, p := range eachDisk(disks, readPointer) {
		if p.unread != nil {
			return pointer{}, p.unread
		}
		if p.Sequence > newest.Sequence || p.Sequence == newest.Sequence && p.Key != nil {
			newest = p
		}
	}
	return newest, nil
}

func readPointer(d Disk) (p pointer) {
	var b []byte
	err := diskfs.Retry(descriptorTimeout, func() (err error) {
		b, err = os.ReadFile(filepath.Join(d.Path, folder, pointerName))
		return err
	})
	if diskfs.Exhausted(err) {
		return pointer{unread: err}
	}
	if err != nil || json.Unmarshal(b, &p) != nil {
		return pointer{}
	}
	if p.Format != pointerFormat || !filepath.IsLocal(p.Generation) {
		p.Generation = "" // it still outranks older pointers
	}
	return p
}

// writePointers stores a pointer on all disks. It fails unless one on another drive than that of
// the mirror has it. Those come first, so the newest pointer never lacks its key.
func writePointers(disks []Disk, p pointer, mirror Disk) error {
	return storePointers(disks, p, mirror, 1)
}

// storePointers is writePointers, and needs so many disks that are not drained.
func storePointers(disks []Disk, p pointer, mirror Disk, need int) error {
	newest, err := newestPointer(disks)
	if err != nil {
		return err
	}
	p.Restores = max(p.Restores, newest.Restores)
	// By the time, a pointer also outranks those on disks that are away now.
	p.Format, p.Sequence = pointerFormat, max(newest.Sequence+1, uint64(time.Now().UnixMilli()))
	var others, same []Disk
	for _, d := range disks {
		if p.Generation != "" && d.Drive == mirror.Drive {
			same = append(same, d)
		} else {
			others = append(others, d)
		}
	}
	stored, err := p.writeAll(others)
	if len(stored) > 0 {
		keyless := p
		keyless.Key = nil
		more, failed := keyless.writeAll(same)
		stored = append(stored, more...)
		err = errors.Join(err, failed)
	}
	if len(slices.DeleteFunc(stored, func(d Disk) bool { return d.drained })) >= need {
		return nil
	}
	return errors.Join(errors.New("too few disks have stored the mirror's pointer"), err)
}

// writeAll returns the disks that have stored the pointer in time, and the errors of the others.
func (p pointer) writeAll(disks []Disk) (stored []Disk, err error) {
	type result struct {
		disk Disk
		err  error
	}
	for _, r := range eachDisk(disks, func(d Disk) result { return result{d, p.write(d)} }) {
		if r.err == nil {
			stored = append(stored, r.disk)
		}
		err = errors.Join(err, r.err)
	}
	return stored, err
}

// pointerLocks has a *sync.Mutex for each disk. A write that was not waited for may still be running.
var pointerLocks sync.Map

func pointerLock(d Disk) *sync.Mutex {
	lock, _ := pointerLocks.LoadOrStore(Disk{Path: d.Path, Drive: d.Drive}, new(sync.Mutex))
	return lock.(*sync.Mutex)
}

// write never replaces a newer pointer, however long the disk has held it up.
func (p pointer) write(d Disk) error {
	lock := pointerLock(d)
	lock.Lock()
	defer lock.Unlock()
	stored := readPointer(d)
	if stored.unread != nil {
		return stored.unread
	}
	if stored.Sequence > p.Sequence {
		return errors.New("the disk has a newer pointer")
	}
	b, err := json.Marshal(p)
	if err != nil {
		return err
	}
	dir := filepath.Join(d.Path, folder)
	if p.Generation != "" { // a revocation in an empty mount point would count, and revoke nothing
		if err := ignoreExisting(os.Mkdir(dir, 0o700)); err != nil {
			return err
		}
	}
	path := filepath.Join(dir, pointerName)
	return diskfs.Retry(descriptorTimeout, func() error {
		if err := durable.WriteFile(path, b, 0o600); err != nil {
			return err
		}
		return syncParents(path)
	})
}

// revocationQuorum returns how many disks must store a revocation if total disks may name the
// mirror. A restore reads at least two disks, and all but one.
func revocationQuorum(total int) int {
	if total > 2 {
		return 2
	}
	return 1
}

// Invalidate makes sure that no mirror on the disks is restored. Call it before the directory is
// changed without a mirror.
func Invalidate(disks []Disk) error { return InvalidateAmong(disks, 0) }

// InvalidateAmong is [Invalidate] for a sole voter with total undrained disks, of which some may be missing.
// It also replaces the pointers of disks that have missed an earlier revocation.
func InvalidateAmong(disks []Disk, total int) error {
	pointers := eachDisk(disks, func(d Disk) pointer {
		p := readPointer(d)
		if d.drained && p.Generation == "" {
			p.Sequence = 0 // its revocation does not count
		}
		return p
	})
	var named pointer
	for _, p := range pointers {
		if p.unread != nil {
			return p.unread
		}
		if p.Generation != "" && p.Sequence > named.Sequence {
			named = p
		}
	}
	if named.Generation == "" {
		return nil
	}
	need := revocationQuorum(total)
	revocations := slices.DeleteFunc(pointers, func(p pointer) bool { return p.Sequence <= named.Sequence })
	err := storePointers(disks, pointer{}, Disk{}, need)
	if err == nil || len(revocations) >= need {
		return nil
	}
	// The disks may be full, and a generation without its identity is never restored.
	removals := eachDisk(disks, func(d Disk) error {
		path := filepath.Join(d.Path, folder, named.Generation, identityName)
		return errors.Join(ignoreMissing(os.Remove(path)), syncParents(path))
	})
	if slices.Contains(removals, nil) {
		return nil
	}
	return err
}

// HasPointer reports whether the disk at a path has a readable pointer. It has no time limit.
func HasPointer(path string) (bool, error) {
	p := readPointer(Disk{Path: path})
	return p.Sequence > 0, p.unread
}

// ReadRestores returns how often the directory was restored from the disks. A directory that knows
// of fewer restores was replaced by its mirror, and is out of date.
func ReadRestores(disks []Disk) (uint64, error) {
	p, err := newestPointer(disks)
	return p.Restores, err
}

// LockPath returns the directory on a disk that has a shared flock while a mirror is attached there.
func LockPath(disk string) string { return filepath.Join(disk, folder) }
