package contention

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
)

// entry is what a name in a tree must be.
type entry struct {
	mode  fs.FileMode // only the type
	data  string      // of a file, or the target of a symbolic link
	links uint64      // of a file
}

// tree is the entries of a directory tree, by relative path.
type tree map[string]entry

// removeAndRestore changes a tree on one mount, removes it on another, restores it, and compares it on
// all. The tree lives on, so the trash fills with older versions of it.
func removeAndRestore(w *worker) error {
	name := filepath.Join(treesDir, fmt.Sprint("tree", w.Number))
	on := func(mount int) string { return filepath.Join(w.mount(mount), name) }
	replies := bufio.NewScanner(os.Stdin)
	want, err := plant(on(0))
	if err != nil {
		return err
	}
	for round := 0; w.more(); round++ {
		if err := want.change(on(w.rng.IntN(len(w.Mounts))), round); err != nil {
			return err
		}
		if err := removeTree(on(w.rng.IntN(len(w.Mounts)))); err != nil {
			return err
		}
		gone := on(w.rng.IntN(len(w.Mounts)))
		if _, err := os.Lstat(gone); !errors.Is(err, fs.ErrNotExist) {
			return errors.Join(fmt.Errorf("%s is still there after its removal", gone), err)
		}
		if err := requestRestore(name, replies); err != nil {
			return err
		}
		for mount := range w.Mounts {
			if err := want.expect(on(mount)); err != nil {
				return fmt.Errorf("after restore %d: %w", round+1, err)
			}
		}
		w.countRound()
	}
	return nil
}

// removeTree removes with a process of its own, as a user does. That sets the removal apart from earlier deletions.
func removeTree(path string) error {
	said, err := exec.Command("rm", "-rf", "--", path).CombinedOutput()
	if err != nil {
		return fmt.Errorf("rm -rf %s: %w: %s", path, err, said)
	}
	return nil
}

// requestRestore has the parent process restore a path. The reply is a quoted error, or "".
func requestRestore(path string, replies *bufio.Scanner) error {
	fmt.Println(path)
	if !replies.Scan() {
		return errors.New("the parent process has ended")
	}
	failure, err := strconv.Unquote(replies.Text())
	if failure != "" {
		return fmt.Errorf("restore %s: %s", path, failure)
	}
	return err
}

// plant creates a tree with every kind of entry that needs no privilege.
func plant(root string) (tree, error) {
	at := func(name string) string { return filepath.Join(root, name) }
	linked := content("linked", 0, 20_000)
	planted := tree{
		"sub": {mode: fs.ModeDir}, "sub/empty": {mode: fs.ModeDir},
		"linked": {data: string(linked), links: 2}, "sub/linked": {data: string(linked), links: 2},
		"nothing": {links: 1}, "symlink": {mode: fs.ModeSymlink, data: "sub/linked"}, "fifo": {mode: fs.ModeNamedPipe},
	}
	return planted, errors.Join(
		os.MkdirAll(at("sub/empty"), 0o755),
		os.WriteFile(at("linked"), linked, 0o644),
		os.Link(at("linked"), at("sub/linked")),
		os.WriteFile(at("nothing"), nil, 0o644),
		os.Symlink("sub/linked", at("symlink")),
		os.NewSyscallError("mkfifo", syscall.Mkfifo(at("fifo"), 0o644)),
	)
}

// change deletes a file that must never come back, and creates its successor.
func (t tree) change(root string, round int) error {
	if round > 0 {
		old := fmt.Sprint("journal", round-1)
		delete(t, old)
		if err := os.Remove(filepath.Join(root, old)); err != nil {
			return err
		}
	}
	name := fmt.Sprint("journal", round)
	data := content("journal", int64(round), 3000)
	t[name] = entry{data: string(data), links: 1}
	return os.WriteFile(filepath.Join(root, name), data, 0o644)
}

// expect compares a directory with the tree.
func (t tree) expect(root string) error {
	var found []string
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, _ fs.DirEntry, err error) error {
		if name != "." {
			found = append(found, name)
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("list %s: %w", root, err)
	}
	slices.Sort(found)
	if want := slices.Sorted(maps.Keys(t)); !slices.Equal(found, want) {
		return fmt.Errorf("%s has %q, want %q", root, found, want)
	}
	for name, want := range t {
		if err := want.expect(filepath.Join(root, name)); err != nil {
			return err
		}
	}
	return nil
}

func (e entry) expect(path string) error {
	info, err := os.Lstat(path)
	if err != nil {
		return err
	}
	links := uint64(info.Sys().(*syscall.Stat_t).Nlink)
	switch {
	case info.Mode().Type() != e.mode:
		return fmt.Errorf("%s has the type %v, want %v", path, info.Mode().Type(), e.mode)
	case e.mode.IsRegular() && links != e.links:
		return fmt.Errorf("%s has %d links, want %d", path, links, e.links)
	case e.mode.IsRegular():
		return expectFile(path, []byte(e.data))
	case e.mode == fs.ModeSymlink:
		target, err := os.Readlink(path)
		if err == nil && target != e.data {
			return fmt.Errorf("%s points to %q, want %q", path, target, e.data)
		}
		return err
	}
	return nil
}
