package workload

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/cairn-storage/cairn/chaos/history"
)

// ErrLost marks a difference between a directory and the calls that returned 0 in it.
var ErrLost = errors.New("calls that succeeded did not take effect")

// smallSizes fit into the metadata, except for the values that need a blob.
type smallSizes struct{}

func needsBlob(v history.Value) bool { return v%8 == 0 }

func (smallSizes) size(v history.Value) int {
	if needsBlob(v) {
		return 40 << 10
	}
	return stampSize + rand.New(rand.NewPCG(uint64(v), 0)).IntN(2<<10)
}

// listing is the value of each file of a directory.
type listing map[string]history.Value

// directory records what the calls of one writer have made of a directory.
type directory struct {
	path           string // below the mount point
	calls, created int
	files          listing
	// ifApplied replaces files if a rename, link or unlink that failed takes effect after all.
	// No call follows such a failure, so the directory must equal one of the two.
	ifApplied listing
	// failed are the files whose open, write or close failed. Nothing is promised for them.
	failed map[string]bool
	// checked is set once the directory was compared. It gets no more calls then.
	checked bool
	// removing is set when its removal has begun, removed when rmdir has returned 0.
	removing, removed bool
}

func newDirectory(path string) *directory {
	return &directory{path: path, files: listing{}, failed: map[string]bool{}}
}

// draftSuffix ends the name of a file that is to replace another one.
const draftSuffix = ".new"

// plainCalls is how many of a directory's first calls are of the kinds that a mount could
// acknowledge without the cluster: no link, and no file that needs a blob.
const plainCalls = 5 * burstCalls

// change makes one call in the directory, never fsync, and records its outcome. next returns
// values that were not used before.
func (d *directory) change(mount string, next func() history.Value, rng *rand.Rand) error {
	d.calls++
	plain, v := d.calls <= plainCalls, next()
	for plain && needsBlob(v) {
		v = next()
	}
	at := func(name string) string { return filepath.Join(mount, d.path, name) }
	fresh := strconv.FormatInt(int64(v), 10)
	names := slices.Sorted(maps.Keys(d.files))
	draft := slices.IndexFunc(names, func(name string) bool { return strings.HasSuffix(name, draftSuffix) })
	after := maps.Clone(d.files)
	var err error
	switch p := rng.IntN(100); {
	case draft >= 0:
		from := names[draft]
		names = slices.Delete(names, draft, draft+1)
		to := names[rng.IntN(len(names))]
		after[to] = after[from]
		delete(after, from)
		err = os.Rename(at(from), at(to))
	case len(names) < 2 || p < 45:
		return d.create(at(fresh), v)
	case p < 85:
		return d.create(at(fresh+draftSuffix), v)
	case p < 92 && !plain:
		from := names[rng.IntN(len(names))]
		after[fresh] = after[from]
		err = os.Link(at(from), at(fresh))
	default:
		name := names[rng.IntN(len(names))]
		delete(after, name)
		err = os.Remove(at(name))
	}
	if err != nil {
		d.ifApplied = after
	} else {
		d.files = after
	}
	return err
}

func (d *directory) create(path string, v history.Value) error {
	err := os.WriteFile(path, content(smallSizes{}, v), 0o600)
	if err != nil {
		d.failed[filepath.Base(path)] = true
	} else {
		d.files[filepath.Base(path)] = v
		d.created++
	}
	return err
}

// check compares the directory on a mount with the record, and returns the bytes that it has
// found intact. A difference is [ErrLost]; after any other error nothing is known.
func (d *directory) check(mount string) (bytes int64, err error) {
	path := filepath.Join(mount, d.path)
	if d.removed {
		if _, err := os.Lstat(path); err != nil {
			return 0, unlessAbsent(err)
		}
		return 0, fmt.Errorf("%w: %s exists after its rmdir", ErrLost, path)
	}
	found, err := d.read(path)
	if err == nil && d.ifApplied != nil && !d.explains(found) {
		found, err = d.read(path) // the failed call may have taken effect during the first pass
	}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return 0, fmt.Errorf("%w: %s is gone, with %d files", ErrLost, path, len(d.files))
	case err != nil:
		return 0, err
	case !d.explains(found):
		return 0, fmt.Errorf("%w: in %s %s", ErrLost, path, differences(d.files, found))
	}
	for _, v := range found {
		bytes += int64(smallSizes{}.size(v))
	}
	return bytes, nil
}

func (d *directory) explains(found listing) bool {
	return maps.Equal(found, d.files) || d.ifApplied != nil && maps.Equal(found, d.ifApplied)
}

func (d *directory) read(path string) (listing, error) {
	entries, err := os.ReadDir(path)
	if err != nil {
		return nil, err
	}
	found := listing{}
	for _, e := range entries {
		if d.failed[e.Name()] {
			continue
		}
		if b, err := os.ReadFile(filepath.Join(path, e.Name())); err == nil {
			found[e.Name()] = identify(smallSizes{}, b)
		} else if unlessAbsent(err) != nil {
			return nil, err
		}
	}
	return found, nil
}

// differences counts the names that differ, and describes the first few.
func differences(want, found listing) string {
	both := maps.Clone(want)
	maps.Copy(both, found)
	var all []string
	for _, name := range slices.Sorted(maps.Keys(both)) {
		if want[name] != found[name] {
			all = append(all, fmt.Sprintf("%s has %v instead of %v", name, found[name], want[name]))
		}
	}
	return fmt.Sprintf("%d of %d names differ: %s", len(all), len(both), strings.Join(all[:min(len(all), 3)], ", "))
}
