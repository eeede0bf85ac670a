package nemesis

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

const (
	flips = 16
	// minSegment is the size in bytes from which a segment surely has shards.
	minSegment = 32 << 10
)

func (f *Fault) dataDir() string { return filepath.Join(f.Victim.Dir, "disk") }
func (f *Fault) metaDir() string { return filepath.Join(f.Victim.Dir, "meta") }

// segment opens one of the victim's files of shards; in a young cluster it waits for one.
func (f *Fault) segment(ctx context.Context) (file *os.File, size int64, err error) {
	for {
		var paths []string
		sizes := map[string]int64{}
		// Files come and go under a node that runs; those that are gone are passed over.
		_ = filepath.Walk(f.dataDir(), func(path string, info fs.FileInfo, err error) error {
			if err == nil && filepath.Ext(path) == ".seg" && info.Size() >= minSegment {
				paths, sizes[path] = append(paths, path), info.Size()
			}
			return nil
		})
		if len(paths) > 0 {
			path := oneOf(f, paths...)
			if file, err = os.OpenFile(path, os.O_RDWR, 0); !errors.Is(err, fs.ErrNotExist) {
				return file, sizes[path], err
			}
		}
		if err := f.hold(ctx); err != nil {
			return nil, 0, fmt.Errorf("%s has no shards to damage: %w", f.Victim.Name, err)
		}
	}
}

func (f *Fault) bitFlip(ctx context.Context) error {
	file, size, err := f.segment(ctx)
	if err != nil {
		return err
	}
	defer file.Close()
	f.Say("%d bits in %s of %s", flips, filepath.Base(file.Name()), f.Victim.Name)
	for range flips {
		b, off := []byte{0}, f.Rand.Int64N(size)
		if _, err := file.ReadAt(b, off); err != nil {
			return err
		}
		b[0] ^= 1 << f.Rand.IntN(8)
		if _, err := file.WriteAt(b, off); err != nil {
			return err
		}
	}
	if err := file.Sync(); err != nil {
		return err
	}
	return f.scrub(ctx)
}

func (f *Fault) truncate(ctx context.Context) error {
	file, size, err := f.segment(ctx)
	if err != nil {
		return err
	}
	defer file.Close()
	left := f.Rand.Int64N(size)
	f.Say("%s of %s from %d to %d bytes", filepath.Base(file.Name()), f.Victim.Name, size, left)
	if err := f.offline(ctx, func() error { return file.Truncate(left) }); err != nil {
		return err
	}
	return f.scrub(ctx)
}

func (f *Fault) wipe(ctx context.Context) error {
	f.Say("%s keeps its identity, and loses data and metadata", f.Victim.Name)
	err := f.offline(ctx, func() error {
		return errors.Join(os.RemoveAll(f.dataDir()), os.RemoveAll(f.metaDir()))
	})
	if err != nil {
		return err
	}
	return f.replaceDisk(ctx)
}

// staleImage puts back data or metadata; staleNode puts back both.
func (f *Fault) staleImage(ctx context.Context) error {
	dir := oneOf(f, f.dataDir(), f.metaDir())
	f.Say("%s/%s goes back by %v", f.Victim.Name, filepath.Base(dir), f.Hold)
	image := f.Victim.Dir + ".stale"
	defer os.RemoveAll(image)
	if err := f.offline(ctx, func() error { return replaceDir(ctx, image, dir) }); err != nil {
		return err
	}
	if err := f.hold(ctx); err != nil {
		return err
	}
	if err := f.offline(ctx, func() error { return replaceDir(ctx, dir, image) }); err != nil {
		return err
	}
	return f.scrub(ctx)
}

// replaceDir copies with holes, and durably: a later loss of power is another fault. dir may
// be a mount point.
func replaceDir(ctx context.Context, dir, with string) error {
	const script = `mkdir -p "$0"; find "$0" -mindepth 1 -delete; cp -a --sparse=always "$1/." "$0"; find "$0" -exec sync "$0/.." {} +`
	if out, err := exec.CommandContext(ctx, "sh", "-ec", script, dir, with).CombinedOutput(); err != nil {
		return fmt.Errorf("copy %s: %w: %s", with, err, out)
	}
	return nil
}

// offline kills the victim, changes its files, and starts it.
func (f *Fault) offline(ctx context.Context, change func() error) error {
	f.Victim.Kill()
	if err := change(); err != nil {
		return err
	}
	return start(ctx, f.Victim)
}

// scrub lets clients meet silent damage, and then has it found now and not in 14 days:
// else faults would add up to more than any code survives. A scrub that meets a node
// which is slow to answer is not complete, and is repeated.
func (f *Fault) scrub(ctx context.Context) error {
	if err := f.hold(ctx); err != nil {
		return err
	}
	for {
		_, err := f.Victim.Cairn(ctx, "scrub", "start", "--follow")
		if err == nil || f.hold(ctx) != nil {
			return err
		}
		said := strings.TrimSpace(err.Error()) // its progress, and in the last lines the cause
		f.Say("the scrub is repeated: %q", said[max(len(said)-300, 0):])
	}
}
