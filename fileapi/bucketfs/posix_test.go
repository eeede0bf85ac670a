package bucketfs

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	iofs "io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
	"pgregory.net/rapid"
)

// pair is a mounted bucket and a directory of the local disk, with which the same is done.
type pair struct {
	*env
	dirs [2]string
}

// TestLikeALocalDisk does the same in a bucket and on the local disk, and finds the same: errors,
// names, modes and bytes. What S3 has then is what the files have. Some do so side by side.
func TestLikeALocalDisk(t *testing.T) {
	if checks := flag.Lookup("rapid.checks"); checks.Value.String() == checks.DefValue {
		require.NoError(t, checks.Value.Set("10"))
	}
	e := newEnv(t)
	mounted, local := e.kernel(e.fs), t.TempDir()
	var made atomic.Int32
	for i := range 4 {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			t.Parallel()
			rapid.Check(t, func(t *rapid.T) {
				name := fmt.Sprint(made.Add(1))
				p := &pair{e, [2]string{filepath.Join(mounted, name), filepath.Join(local, name)}}
				for _, dir := range p.dirs {
					require.NoError(t, os.Mkdir(dir, 0o755))
				}
				t.Repeat(map[string]func(*rapid.T){
					"write": p.write, "write more": p.write, "truncate": p.truncate, "mkdir": p.mkdir, "remove": p.remove, "rename": p.rename,
					"rename again": p.rename, "chmod": p.chmod, "read": p.read, "": p.same,
				})
				p.inBucket(t, name)
			})
		})
	}
}

var paths = rapid.SampledFrom([]string{"a", "b", "a/a", "a/b", "b/a", "a/a/a", "b/a/b"})

// both does something in both places, which must succeed or fail alike.
func (p *pair) both(t *rapid.T, do func(dir string) error) {
	var got [2]syscall.Errno
	for i, dir := range p.dirs {
		if err := do(dir); err != nil {
			require.ErrorAs(t, err, &got[i])
		}
	}
	require.Equal(t, got[1], got[0], "%v on the local disk, %v in the bucket", got[1], got[0])
}

func (p *pair) write(t *rapid.T) {
	path, off, size := paths.Draw(t, "path"), rapid.IntRange(0, 20).Draw(t, "off"), rapid.SampledFrom([]int{0, 1, 10, 100_000}).Draw(t, "size")
	flags := rapid.SampledFrom([]int{0, os.O_CREATE, os.O_CREATE, os.O_CREATE | os.O_EXCL, os.O_CREATE | os.O_TRUNC, os.O_CREATE | os.O_APPEND}).Draw(t, "flags")
	text := bytes.Repeat([]byte{rapid.Byte().Draw(t, "byte")}, size)
	p.both(t, func(dir string) error {
		f, err := os.OpenFile(filepath.Join(dir, path), flags|os.O_RDWR, 0o666)
		if err != nil {
			return err
		}
		if flags&os.O_APPEND == 0 {
			_, err = f.Seek(int64(off), 0)
		}
		_, writeErr := f.Write(text)
		return errors.Join(err, writeErr, f.Close())
	})
}

func (p *pair) truncate(t *rapid.T) {
	path, size := paths.Draw(t, "path"), rapid.Int64Range(0, 30).Draw(t, "size")
	p.both(t, func(dir string) error { return os.Truncate(filepath.Join(dir, path), size) })
}

func (p *pair) mkdir(t *rapid.T) {
	path := paths.Draw(t, "path")
	p.both(t, func(dir string) error { return os.Mkdir(filepath.Join(dir, path), 0o755) })
}

func (p *pair) remove(t *rapid.T) {
	path, remove := paths.Draw(t, "path"), unix.Unlink
	if rapid.Bool().Draw(t, "directory") {
		remove = unix.Rmdir
	}
	p.both(t, func(dir string) error { return remove(filepath.Join(dir, path)) })
}

func (p *pair) rename(t *rapid.T) {
	from, to := paths.Draw(t, "from"), paths.Draw(t, "to")
	p.both(t, func(dir string) error { return unix.Rename(filepath.Join(dir, from), filepath.Join(dir, to)) })
}

func (p *pair) chmod(t *rapid.T) {
	path, mode := paths.Draw(t, "path"), rapid.SampledFrom([]os.FileMode{0o700, 0o755}).Draw(t, "mode")
	p.both(t, func(dir string) error { return os.Chmod(filepath.Join(dir, path), mode) })
}

func (p *pair) read(t *rapid.T) {
	path := paths.Draw(t, "path")
	p.both(t, func(dir string) error { _, err := os.ReadFile(filepath.Join(dir, path)); return err })
}

func (p *pair) same(t *rapid.T) { require.Equal(t, tree(t, p.dirs[1]), tree(t, p.dirs[0])) }

// tree returns the mode and the bytes of all that is below a directory.
func tree(t require.TestingT, dir string) map[string]string {
	all := map[string]string{}
	require.NoError(t, filepath.WalkDir(dir, func(path string, d iofs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		i, err := d.Info()
		if err != nil {
			return err
		}
		b := []byte{}
		if !d.IsDir() {
			b, err = os.ReadFile(path)
		}
		all[strings.TrimPrefix(path, dir)] = fmt.Sprintf("%v %d %x", i.Mode(), len(b), b[:min(len(b), 40)])
		return err
	}))
	return all
}

// inBucket compares the objects with the files of the local disk.
func (p *pair) inBucket(t *rapid.T, prefix string) {
	files := []string{}
	for path, what := range tree(t, p.dirs[1]) {
		if !strings.HasPrefix(what, "d") {
			files = append(files, prefix+path)
		}
	}
	keys, err := p.fs.below(ctx, prefix+"/", 1000)
	require.NoError(t, err)
	keys = slices.DeleteFunc(keys, isDirKey)
	require.ElementsMatch(t, files, keys)
	for _, k := range keys {
		b, err := os.ReadFile(filepath.Join(filepath.Dir(p.dirs[1]), k))
		require.NoError(t, err)
		require.True(t, string(b) == p.get(k), k)
	}
}

// program runs a program, which must succeed.
func program(t *testing.T, name string, args ...string) string {
	out, err := exec.CommandContext(t.Context(), name, args...).CombinedOutput()
	require.NoError(t, err, "%s %s: %s", name, args, out)
	return string(out)
}

// TestPrograms has those work in a bucket that people use: times, modes and owners stay.
func TestPrograms(t *testing.T) {
	e := newEnv(t)
	dir, local := e.kernel(e.fs), t.TempDir()
	src := filepath.Join(local, "src")
	require.NoError(t, os.MkdirAll(filepath.Join(src, "d/e"), 0o750))
	require.NoError(t, os.WriteFile(filepath.Join(src, "d/e/f"), []byte("text"), 0o640))
	require.NoError(t, os.WriteFile(filepath.Join(src, "run"), []byte("#!/bin/sh\necho ran\n"), 0o755))
	require.NoError(t, os.Chown(filepath.Join(src, "run"), 12, 34))
	stat := func(dir string) string {
		return program(t, "find", dir, "-mindepth", "1", "-printf", "%P %y %m %U %G %T@ ", "-type", "f", "-printf", "%s\n", "-o", "-printf", "\n")
	}
	program(t, "cp", "-a", src, dir)
	require.Equal(t, sorted(stat(src)), sorted(stat(filepath.Join(dir, "src"))))
	// The shell starts it: Go's runtime stands still while a child of ours does, which would wait for us.
	require.Equal(t, "ran\n", program(t, "sh", "-c", filepath.Join(dir, "src/run")))

	program(t, "tar", "--format=posix", "-C", local, "-cf", filepath.Join(dir, "src.tar"), "src")
	require.NoError(t, os.Mkdir(filepath.Join(dir, "out"), 0o755))
	program(t, "tar", "-C", filepath.Join(dir, "out"), "-xf", filepath.Join(dir, "src.tar"))
	require.Equal(t, sorted(stat(src)), sorted(stat(filepath.Join(dir, "out/src"))))

	git := func(args ...string) string {
		return program(t, "git", append([]string{"-c", "safe.directory=*", "-c", "user.name=test", "-c", "user.email=test@localhost"}, args...)...)
	}
	git("-C", src, "init", "--quiet")
	git("-C", src, "add", ".")
	git("-C", src, "commit", "--quiet", "--message=all")
	clone := filepath.Join(dir, "clone")
	git("clone", "--quiet", src, clone)
	require.Empty(t, git("-C", clone, "status", "--porcelain"))
	git("-C", clone, "fsck", "--full", "--strict")

	program(t, "rm", "-r", filepath.Join(dir, "src"), filepath.Join(dir, "out"), clone, filepath.Join(dir, "src.tar"))
	require.Empty(t, e.keys())
}

// TestMovedDirectoriesStayWhole looks at a directory while that is renamed, again and again. It has
// all its files, under one name or the other.
func TestMovedDirectoriesStayWhole(t *testing.T) {
	e := newEnv(t)
	dir := e.kernel(e.fs)
	names := [2]string{filepath.Join(dir, "a"), filepath.Join(dir, "b")}
	require.NoError(t, os.Mkdir(names[0], 0o755))
	const files = 20
	for i := range files {
		require.NoError(t, os.WriteFile(filepath.Join(names[0], fmt.Sprint(i)), []byte("x"), 0o644))
	}
	in, err := os.Open(names[0])
	require.NoError(t, err)
	defer in.Close()
	moved := make(chan error, 1)
	go func() {
		var err error
		for i := 0; i < 20 && err == nil; i++ {
			err = os.Rename(names[i%2], names[(i+1)%2])
		}
		moved <- err
	}()
	for done := false; !done; {
		select {
		case err := <-moved:
			require.NoError(t, err)
			done = true
		default:
		}
		_, err := in.Seek(0, 0)
		require.NoError(t, err)
		found, err := in.Readdirnames(-1)
		require.NoError(t, err)
		require.Len(t, found, files)
		for _, name := range found {
			var s unix.Stat_t
			require.NoError(t, unix.Fstatat(int(in.Fd()), name, &s, 0), name)
		}
	}
}

// TestLargeDirectoriesAreMovedByTheProgram has mv(1) do what would take too long in one call.
func TestLargeDirectoriesAreMovedByTheProgram(t *testing.T) {
	e := newEnv(t)
	e.fs.mostMoved = 2
	dir := e.kernel(e.fs)
	for _, key := range []string{"a/1", "a/2", "a/b/3"} {
		e.put(key, key)
	}
	require.ErrorIs(t, os.Rename(filepath.Join(dir, "a"), filepath.Join(dir, "c")), unix.EXDEV)
	program(t, "mv", filepath.Join(dir, "a"), filepath.Join(dir, "c"))
	require.Equal(t, []string{"c/", "c/1", "c/2", "c/b/", "c/b/3"}, e.keys())
}

// TestSignalsDoNotEndUploads has a signal arrive while a file is closed.
func TestSignalsDoNotEndUploads(t *testing.T) {
	e := newEnv(t)
	began := make(chan struct{}, 9)
	e.front = func(w http.ResponseWriter, r *http.Request, gateway http.Handler) {
		if r.Method == http.MethodPut {
			began <- struct{}{}
			time.Sleep(1500 * time.Millisecond) // longer than a request waits at a time
		}
		gateway.ServeHTTP(w, r)
	}
	f, err := os.Create(filepath.Join(e.kernel(e.fs), "f"))
	require.NoError(t, err)
	thread, closed := make(chan int, 1), make(chan error, 1)
	go func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		thread <- unix.Gettid()
		closed <- f.Close()
	}()
	<-began
	require.NoError(t, unix.Tgkill(os.Getpid(), <-thread, unix.SIGURG))
	require.NoError(t, <-closed)
	require.Empty(t, began, "it went up once")
	require.Equal(t, []string{"f"}, e.keys())
}

func sorted(lines string) []string {
	all := strings.Split(lines, "\n")
	slices.Sort(all)
	return all
}

// TestLocksAreTheKernels takes both kinds of locks, which other processes then do not get.
func TestLocksAreTheKernels(t *testing.T) {
	e := newEnv(t)
	path := filepath.Join(e.kernel(e.fs), "f")
	f, err := os.Create(path)
	require.NoError(t, err)
	defer f.Close()
	require.NoError(t, unix.Flock(int(f.Fd()), unix.LOCK_EX))
	require.Error(t, exec.Command("flock", "--nonblock", path, "true").Run())
	require.NoError(t, unix.Flock(int(f.Fd()), unix.LOCK_UN))
	require.NoError(t, exec.Command("flock", "--nonblock", path, "true").Run())
	require.NoError(t, unix.FcntlFlock(f.Fd(), unix.F_SETLK, &unix.Flock_t{Type: unix.F_WRLCK}))
}
