package suite

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/loadgen"
)

const (
	// FileThreads make empty files; fewThreads do the rest of what is about names.
	FileThreads = 16
	fewThreads  = 4
	// fileRequest is how much one read or write asks for.
	fileRequest = 1 << 20
)

// fileRounds does all phases in all places, in turn, so that what disturbs the machine
// disturbs all of them.
func fileRounds(ctx context.Context, o Files, places ...place) error {
	// Reads with O_DIRECT need a buffer that begins with a page.
	buf, err := unix.Mmap(-1, 0, fileRequest, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON)
	if err != nil {
		return err
	}
	defer func() { _ = unix.Munmap(buf) }()
	for _, p := range places {
		if err := p.makeDirs(); err != nil {
			return err
		}
	}
	for round := range o.Rounds {
		file := func(kind string) func(string, int) string {
			return func(dir string, i int) string { return filepath.Join(dir, fmt.Sprintf("%s-%d-%06d", kind, round, i)) }
		}
		empty, small, moved := file("empty"), file("small"), file("moved")
		content := make([]byte, 1<<10)
		phases := []struct {
			name string
			ops  int
			size int
			do   func(ctx context.Context, p *place) error
		}{
			{"create-empty", o.Small, 0, eachFile(FileThreads, o.Small, func(dir string, i int) error { return os.WriteFile(empty(dir, i), nil, 0o644) })},
			{"create-1kib", o.Small, 0, eachFile(fewThreads, o.Small, func(dir string, i int) error { return os.WriteFile(small(dir, i), content, 0o644) })},
			{"stat-1kib", o.Small, 0, eachFile(fewThreads, o.Small, func(dir string, i int) error { return unix.Stat(small(dir, i), new(unix.Stat_t)) })},
			// os.Rename would look at the new name first.
			{"rename-1kib", o.Small, 0, eachFile(fewThreads, o.Small, func(dir string, i int) error { return unix.Rename(small(dir, i), moved(dir, i)) })},
			{"write-file", o.Large, fileRequest, func(ctx context.Context, p *place) error { return p.write(ctx, o.Large) }},
			{"read-file", o.Large, fileRequest, func(_ context.Context, p *place) error { return p.read(buf, o.Large) }},
		}
		for _, phase := range phases {
			fmt.Fprintf(places[0].Progress, "round %d of %d: %s\n", round+1, o.Rounds, phase.name)
			for _, p := range places {
				err := p.measure(ctx, phase.name, phase.ops, phase.size, loadgen.Once(func(ctx context.Context) error { return phase.do(ctx, &p) }))
				if err != nil {
					return fmt.Errorf("%s on %s: %w", phase.name, p.name, err)
				}
			}
		}
	}
	return nil
}

// threadDir is the directory of a thread. Each has its own, as the kernel lets only one
// at a time change a directory.
func (p *place) threadDir(thread int) string {
	return filepath.Join(p.dir, fmt.Sprintf("%s-%02d", p.name, thread))
}

func (p *place) makeDirs() error {
	for thread := range FileThreads {
		if err := os.Mkdir(p.threadDir(thread), 0o755); err != nil {
			return err
		}
	}
	return nil
}

// eachFile does something for n files, shared out to so many threads.
func eachFile(threads, n int, do func(dir string, i int) error) func(context.Context, *place) error {
	return func(ctx context.Context, p *place) error {
		return loadgen.Work{Clients: threads, Ops: threads, Do: func(ctx context.Context, thread int) error {
			dir := p.threadDir(thread)
			for i := thread; i < n && ctx.Err() == nil; i += threads {
				if err := do(dir, i); err != nil {
					return err
				}
			}
			return ctx.Err()
		}}.Run(ctx)
	}
}

func (p *place) large() string { return filepath.Join(p.threadDir(0), "large") }

// write writes a file from its beginning to its end, and syncs it.
func (p *place) write(ctx context.Context, requests int) error {
	w, err := loadgen.WriteFile(p.large(), requests)
	if err != nil {
		return err
	}
	return w.Run(ctx)
}

// read reads that file past the kernel's cache.
func (p *place) read(buf []byte, requests int) (err error) {
	f, err := os.OpenFile(p.large(), os.O_RDONLY|unix.O_DIRECT, 0)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	for range requests {
		if _, err := io.ReadFull(f, buf); err != nil {
			return err
		}
	}
	return nil
}
