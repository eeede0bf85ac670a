package bucketfs

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
)

// TestHostileKeys finds every key under a name, and reads it there.
func TestHostileKeys(t *testing.T) {
	e := newEnv(t)
	keys := []string{
		"a", "a/b", "a//b", "a///", "//", "/x", "c/.", "c/..", "c/../d", "c/./d", "new\nline", "tab\tand\x01", " ", "%2F", "a+b", "*?",
		"~", "..~" + "0123456789abcdef", strings.Repeat("long", 70), strings.Repeat("long", 70) + "er/x", "d/e/",
	}
	for _, k := range keys {
		e.put(k, k)
	}
	found := []string{}
	var walk func(dir machine.Ino)
	walk = func(dir machine.Ino) {
		for _, name := range e.names(e.fs, dir) {
			a := e.lookup(e.fs, dir, name)
			if a.Type == machine.TypeDir {
				walk(a.Ino)
				continue
			}
			f, err := e.fs.Open(ctx, &root, a.Ino, 0)
			require.NoError(t, err)
			found = append(found, e.read(f, 1000))
			require.NoError(t, f.Close())
		}
	}
	walk(machine.Root)
	files := slices.DeleteFunc(keys, isDirKey)
	slices.Sort(files)
	slices.Sort(found)
	require.Equal(t, files, found)
}

// TestReadersNeverMixVersions replaces an object that is being read.
func TestReadersNeverMixVersions(t *testing.T) {
	e := newEnv(t)
	const size = 4 << 20
	e.put("f", strings.Repeat("1", size))
	old := e.lookup(e.fs, machine.Root, "f")
	f, err := e.fs.Open(ctx, &root, old.Ino, 0)
	require.NoError(t, err)
	require.Equal(t, "1111", e.read(f, 4))
	e.put("f", strings.Repeat("2", size))
	_, err = f.Read(ctx, make([]byte, 4), size-4)
	require.Equal(t, machine.ReasonStale, store.ReasonOf(err), "%v", err)
	a, err := e.fs.Attr(ctx, old.Ino)
	require.NoError(t, err)
	require.Equal(t, old.Mtime, a.Mtime, "the open file is what it was")

	_, err = e.fs.Open(ctx, &root, old.Ino, 0) // the kernel looks the path up again then
	require.NoError(t, f.Close())
	if err == nil {
		t.Fatal("the old file was opened for the new one")
	}
	require.Equal(t, machine.ReasonStale, store.ReasonOf(err), "%v", err)
	g, err := e.fs.Open(ctx, &root, e.lookup(e.fs, machine.Root, "f").Ino, 0)
	require.NoError(t, err)
	require.Equal(t, "2222", e.read(g, 4))
	require.NoError(t, g.Close())
}

// TestOtherClientsChangesAreNotOverwritten changes an object while a file of it is open, and one
// that was not there.
func TestOtherClientsChangesAreNotOverwritten(t *testing.T) {
	e := newEnv(t)
	e.put("old", "one")
	for _, name := range []string{"old", "new"} {
		f := e.create(e.fs, name)
		e.write(f, "two", 3)
		e.put(name, "theirs")
		err := f.Flush(ctx, 0)
		require.True(t, store.Is(err, store.KindPrecondition), "%v", err)
		require.ErrorContains(t, err, "another client changed the object")
		require.Error(t, f.Close())
		require.Equal(t, "theirs", e.get(name))
		f = e.create(e.fs, name)
		require.Equal(t, "theirs", e.read(f, 10), "and is seen from then on")
		require.NoError(t, f.Close())
	}
}

// TestRenamingLeavesOtherClientsObjects has another client store something under the old names
// between the copies and the removals.
func TestRenamingLeavesOtherClientsObjects(t *testing.T) {
	e := newEnv(t)
	e.put("f", "ours")
	e.put("d/f", "ours")
	e.front = func(w http.ResponseWriter, r *http.Request, gateway http.Handler) {
		if r.Method == http.MethodDelete {
			_, key, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
			e.put(key, "theirs")
		}
		gateway.ServeHTTP(w, r)
	}
	for old, name := range map[string]string{"f": "f", "d": "d/f"} {
		_, err := e.fs.Rename(ctx, &machine.Rename{Dir: machine.Root, Name: old, ToDir: machine.Root, ToName: "new-" + old})
		require.NoError(t, err)
		require.Equal(t, "ours", e.get("new-"+name))
		require.Equal(t, "theirs", e.get(name))
	}
}

// TestRenamesOvertakeQuestions renames a directory while a question about it is on its way to the
// bucket, which so has nothing there; and back again before the answer arrives, or not.
func TestRenamesOvertakeQuestions(t *testing.T) {
	questions := map[string]func(e *env, dir machine.Ino, f mount.File){
		"stat": func(e *env, dir machine.Ino, _ mount.File) {
			_, err := e.fs.Attr(ctx, dir)
			require.NoError(e.t, err)
		},
		"look up": func(e *env, dir machine.Ino, _ mount.File) { e.lookup(e.fs, dir, "g") },
		"list":    func(e *env, dir machine.Ino, _ mount.File) { require.Len(e.t, e.names(e.fs, dir), 2) },
		"read":    func(e *env, _ machine.Ino, f mount.File) { require.Equal(e.t, "text", e.read(f, 4)) },
	}
	for name, ask := range questions {
		for _, back := range []bool{false, true} {
			t.Run(fmt.Sprint(name, " back=", back), func(t *testing.T) {
				e := newEnv(t)
				e.put("a/f", "text")
				e.put("a/g", "text")
				dir := e.lookup(e.fs, machine.Root, "a").Ino
				f, err := e.fs.Open(ctx, &root, e.lookup(e.fs, dir, "f").Ino, unix.O_RDONLY)
				require.NoError(t, err)
				defer f.Close()
				e.fs.nodes[dir].seen = time.Time{}
				e.overtake(dir, back)
				ask(e, dir, f)
			})
		}
	}
}

// overtake has the next question about what is in directory a answered while that is b.
func (e *env) overtake(dir machine.Ino, back bool) {
	move := func(to string) {
		assert.NoError(e.t, e.fs.moveDir(e.fs.nodes[dir], place{e.fs.root, to, to}))
	}
	var done atomic.Bool
	e.front = func(w http.ResponseWriter, r *http.Request, gateway http.Handler) {
		inside := strings.HasPrefix(r.URL.Path, "/photos/a/") || r.URL.Query().Get("prefix") == "a/"
		if !inside || done.Swap(true) {
			gateway.ServeHTTP(w, r)
			return
		}
		move("b")
		answer := httptest.NewRecorder()
		gateway.ServeHTTP(answer, r)
		if back {
			move("a")
		}
		w.WriteHeader(answer.Code)
		_, _ = answer.Body.WriteTo(w)
	}
}

// TestLostAnswers loses the first answer to every request that changes something. None of them
// takes what it has done itself for another client's work.
func TestLostAnswers(t *testing.T) {
	e := newEnv(t)
	var mu sync.Mutex
	lost := map[string]bool{}
	e.front = func(w http.ResponseWriter, r *http.Request, gateway http.Handler) {
		what := r.Method + r.URL.String()
		mu.Lock()
		first := !lost[what] && r.Method != http.MethodGet && r.Method != http.MethodHead
		lost[what] = true
		mu.Unlock()
		if first {
			lose(w, r, gateway, 0)
		}
		gateway.ServeHTTP(w, r)
	}
	again := func() { // what was lost may be lost once more
		mu.Lock()
		defer mu.Unlock()
		clear(lost)
	}
	for name, text := range map[string]string{"small": "text", "large": strings.Repeat("x", putSize+1)} {
		for _, text := range []string{text, text + "more"} {
			f := e.create(e.fs, name)
			e.write(f, text, 0)
			require.NoError(t, f.Flush(ctx, 0))
			require.NoError(t, f.Close())
			require.True(t, e.get(name) == text, name)
			again()
		}
		_, err := e.fs.SetAttr(ctx, &machine.SetAttr{Ino: e.lookup(e.fs, machine.Root, name).Ino, Set: machine.SetMode, Mode: 0o600})
		require.NoError(t, err)
		again()
		_, err = e.fs.Rename(ctx, &machine.Rename{Dir: machine.Root, Name: name, ToDir: machine.Root, ToName: name + "2", NoReplace: true})
		require.NoError(t, err)
		again()
	}
	m, err := e.fs.Make(ctx, &machine.Make{Dir: machine.Root, Name: "d", Type: machine.TypeDir, Exclusive: true})
	require.NoError(t, err)
	again()
	_, err = e.fs.Rename(ctx, &machine.Rename{Dir: machine.Root, Name: "small2", ToDir: m.Ino, ToName: "f"})
	require.NoError(t, err)
	again()
	_, err = e.fs.Rename(ctx, &machine.Rename{Dir: machine.Root, Name: "d", ToDir: machine.Root, ToName: "e"})
	require.NoError(t, err)
	again()
	_, err = e.fs.Remove(ctx, &machine.Remove{Dir: machine.Root, Name: "large2"})
	require.NoError(t, err)
	require.Equal(t, []string{"e/", "e/f"}, e.keys())
}

// TestLostConnections are lost in the middle of what is read.
func TestLostConnections(t *testing.T) {
	e := newEnv(t)
	text := strings.Repeat("0123456789", 100_000)
	e.put("f", text)
	var asked atomic.Int32
	e.front = func(w http.ResponseWriter, r *http.Request, gateway http.Handler) {
		if r.Method == http.MethodGet && r.URL.Path == "/photos/f" && asked.Add(1) < 4 {
			lose(w, r, gateway, 300_000)
		}
		gateway.ServeHTTP(w, r)
	}
	f := e.create(e.fs, "f")
	require.True(t, e.read(f, len(text)) == text)
	require.EqualValues(t, 4, asked.Load())
	require.NoError(t, f.Close())
}

// TestWrites changes the middle, the end and the length of a file that is there.
func TestWrites(t *testing.T) {
	e := newEnv(t)
	_, err := e.s3.PutObject(ctx, &s3.PutObjectInput{
		Bucket: aws.String(bucket), Key: aws.String("f"), Body: strings.NewReader("one two"), ContentType: aws.String("text/odd"),
		CacheControl: aws.String("no-store"), Metadata: map[string]string{"color": "red", "mode": "100664"},
	})
	require.NoError(t, err)
	require.EqualValues(t, 0o664, e.lookup(e.fs, machine.Root, "f").Mode, "as rclone writes it")
	f := e.create(e.fs, "f")
	e.write(f, "TWO", 4)
	e.write(f, " three", -1)
	require.Equal(t, "one two", e.get("f"), "before the end")
	require.Equal(t, "one TWO three", e.read(f, 20))
	require.NoError(t, f.Sync(ctx))
	require.Equal(t, "one TWO three", e.get("f"))
	a, err := e.fs.SetAttr(ctx, &machine.SetAttr{Ino: e.lookup(e.fs, machine.Root, "f").Ino, Set: machine.SetSize | machine.SetMtime, Size: 3, Mtime: 5e9 + 7})
	require.NoError(t, err)
	require.EqualValues(t, 3, a.Size)
	require.NoError(t, f.Flush(ctx, 0))
	require.NoError(t, f.Close())
	require.Equal(t, "one", e.get("f"))

	h, err := e.s3.HeadObject(ctx, &s3.HeadObjectInput{Bucket: aws.String(bucket), Key: aws.String("f")})
	require.NoError(t, err)
	require.Equal(t, []string{"text/odd", "no-store", "red", "5.000000007"}, []string{*h.ContentType, *h.CacheControl, h.Metadata["color"], h.Metadata["mtime"]})
	b := e.lookup(e.open(""), machine.Root, "f")
	require.EqualValues(t, []int64{5e9 + 7, 3, 1000, 100}, []int64{b.Mtime, int64(b.Size), int64(b.UID), int64(b.GID)}, "another mount sees the same")
}

// TestLargeFiles go up in parts, and come back by parts in any order.
func TestLargeFiles(t *testing.T) {
	e := newEnv(t)
	f := e.create(e.fs, "f")
	line := func(i int) string { return fmt.Sprintf("%015d\n", i) }
	const size = putSize + 5<<20
	var b strings.Builder
	for i := range size / 16 {
		b.WriteString(line(i))
	}
	e.write(f, b.String(), 0)
	require.NoError(t, f.Flush(ctx, 0))
	require.NoError(t, f.Close())
	require.Equal(t, b.String(), e.get("f"))

	e.fs.copySize = 5 << 20
	_, err := e.fs.Rename(ctx, &machine.Rename{Dir: machine.Root, Name: "f", ToDir: machine.Root, ToName: "f2"})
	require.NoError(t, err)
	require.Equal(t, []string{"f2"}, e.keys())
	other := e.open("")
	g, err := other.Open(ctx, &root, e.lookup(other, machine.Root, "f2").Ino, 0)
	require.NoError(t, err)
	p := make([]byte, 128<<10)
	for _, off := range []int64{0, 128 << 10, 384 << 10, 256 << 10, size - 16, 512 << 10, 16 << 20, 1 << 20, 5} {
		n, err := g.Read(ctx, p, off)
		require.NoError(t, err)
		require.Equal(t, b.String()[off:min(off+int64(len(p)), size)], string(p[:n]))
	}
	for off := int64(0); off < size; off += int64(len(p)) {
		n, err := g.Read(ctx, p, off)
		require.NoError(t, err)
		require.Equal(t, b.String()[off:min(off+int64(len(p)), size)], string(p[:n]))
	}
	require.NoError(t, g.Close())
	require.Zero(t, other.ahead)
}

// TestLookedUpInOrder begins to look at the files of a directory as `ls -l` does. The next ones are
// known before the question, and the bucket is not asked for them again.
func TestLookedUpInOrder(t *testing.T) {
	e := newEnv(t)
	for i := range namesAhead {
		e.put(fmt.Sprintf("d/%d", i), "x")
	}
	d := e.lookup(e.fs, machine.Root, "d").Ino
	names := e.names(e.fs, d)
	for _, name := range names[:2] {
		e.lookup(e.fs, d, name)
	}
	e.fs.work.Wait()
	e.front = func(w http.ResponseWriter, _ *http.Request, _ http.Handler) { w.WriteHeader(http.StatusForbidden) }
	for _, name := range names[2:] {
		n, err := e.fs.find(ctx, e.fs.nodes[d], name, time.Hour)
		require.NoError(t, err)
		require.EqualValues(t, 1, n.size)
	}
}

// TestWhatTheKernelForgetsIsForgotten looks at much, and then at the memory.
func TestWhatTheKernelForgetsIsForgotten(t *testing.T) {
	e := newEnv(t)
	e.put("a/b/c", "")
	a := e.lookup(e.fs, machine.Root, "a")
	b := e.lookup(e.fs, a.Ino, "b")
	c := e.lookup(e.fs, b.Ino, "c")
	require.Equal(t, c, e.lookup(e.fs, b.Ino, "c"))
	e.fs.Forget(a.Ino, 1)
	e.fs.Forget(b.Ino, 1)
	e.fs.Forget(c.Ino, 1)
	_, err := e.fs.Attr(ctx, c.Ino)
	require.NoError(t, err, "it was given twice")
	e.fs.Forget(c.Ino, 1)
	require.Len(t, e.fs.nodes, 1)
	_, err = e.fs.Attr(ctx, c.Ino)
	require.Equal(t, machine.ReasonStale, store.ReasonOf(err))
}

// TestDirectoriesStay removes the last file of a directory that only its key has made.
func TestDirectoriesStay(t *testing.T) {
	e := newEnv(t)
	e.put("a/b/c", "")
	a := e.lookup(e.fs, machine.Root, "a")
	b := e.lookup(e.fs, a.Ino, "b")
	remove := func(dir machine.Ino, name string, directory bool) error {
		_, err := e.fs.Remove(ctx, &machine.Remove{Dir: dir, Name: name, Directory: directory})
		return err
	}
	require.Equal(t, machine.ReasonNotEmpty, store.ReasonOf(remove(a.Ino, "b", true)))
	require.NoError(t, remove(b.Ino, "c", false))
	require.Equal(t, []string{"a/b/"}, e.keys())
	require.NoError(t, remove(a.Ino, "b", true))
	require.Equal(t, []string{"a/"}, e.keys())
	require.NoError(t, remove(machine.Root, "a", true))
	require.Empty(t, e.keys())
}

// TestOthersChangesAreSeen waits for as long as answers are believed.
func TestOthersChangesAreSeen(t *testing.T) {
	e := newEnv(t)
	_, err := e.fs.Lookup(ctx, &root, machine.Root, "f")
	require.True(t, absent(err))
	require.Empty(t, e.names(e.fs, machine.Root))
	e.put("f", "")
	time.Sleep(believed)
	e.lookup(e.fs, machine.Root, "f")
	require.Len(t, e.names(e.fs, machine.Root), 1)
}

// TestRefusedForGood has the reasons that programs fall back by.
func TestRefusedForGood(t *testing.T) {
	e := newEnv(t)
	f := e.create(e.fs, "f")
	defer f.Close()
	_, err := f.Copy(ctx, f, 0, 0, 1)
	require.Equal(t, machine.ReasonSupport, store.ReasonOf(err))
	require.Equal(t, machine.ReasonSupport, store.ReasonOf(f.Allocate(ctx, 0, 1, unix.FALLOC_FL_PUNCH_HOLE)))
	_, err = e.fs.Make(ctx, &machine.Make{Dir: machine.Root, Name: "l", Type: machine.TypeSymlink, Target: "f"})
	require.Equal(t, machine.ReasonSupport, store.ReasonOf(err))
	_, err = e.fs.Link(ctx, &machine.Link{})
	require.Equal(t, machine.ReasonSupport, store.ReasonOf(err))
}
