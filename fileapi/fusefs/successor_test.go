package fusefs

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// succession is a mount whose server and engine are replaced again and again, as by other
// processes.
type succession struct {
	t      *testing.T
	cfg    mount.Config
	o      Options
	fs     *mount.FS
	server *Server
}

func newSuccession(t *testing.T, cfg mount.Config) *succession {
	if _, err := os.Stat(device); err != nil {
		t.Skip("no " + device)
	}
	s := &succession{t: t, cfg: cfg, o: Options{Source: "test", Logger: slog.New(slog.NewTextHandler(t.Output(), nil))}}
	var err error
	s.fs, err = mount.Open(t.Context(), cfg)
	require.NoError(t, err)
	dir := t.TempDir()
	s.server, err = Mount(dir, s.fs, s.o)
	require.NoError(t, err)
	watchdog := time.AfterFunc(time.Minute, func() { _ = unix.Unmount(dir, unix.MNT_FORCE|unix.MNT_DETACH) })
	t.Cleanup(func() {
		watchdog.Stop()
		if err := s.server.Unmount(); err != nil {
			t.Error(err)
			require.NoError(t, s.server.Detach())
			s.server.Wait()
		}
		require.NoError(t, s.fs.Close(context.Background()))
	})
	return s
}

func (s *succession) pause() (*State, *mount.State) {
	kernel, files, err := s.server.Pause(s.t.Context())
	require.NoError(s.t, err)
	engine, err := s.fs.Pause(s.t.Context(), files)
	require.NoError(s.t, err)
	return kernel, engine
}

// refuse has those go on that are there, as if the others had died.
func (s *succession) refuse() {
	s.pause()
	s.server.Resume()
	s.fs.Resume()
}

// replace has the next server and the next engine go on.
func (s *succession) replace() { s.replaceWith(func(*State) {}) }

// replaceWith is replace with a change to what the server passes on.
func (s *succession) replaceWith(change func(*State)) {
	kernel, engine := s.pause()
	change(kernel)
	b, err := json.Marshal([]any{kernel, engine})
	require.NoError(s.t, err)
	kernel, engine = &State{}, &mount.State{}
	require.NoError(s.t, json.Unmarshal(b, &[]any{kernel, engine}))
	fd, err := unix.FcntlInt(s.server.Device().Fd(), unix.F_DUPFD_CLOEXEC, 0)
	require.NoError(s.t, err)
	fs, files := mount.Continue(s.cfg, engine)
	server, err := Adopt(s.server.Dir(), fs, s.o, kernel, files, os.NewFile(uintptr(fd), device))
	require.NoError(s.t, err)
	s.server.Leave()
	server.Resume()
	fs.Resume()
	s.fs.Leave()
	s.server, s.fs = server, fs
}

// TestProgramsDoNotNoticeASuccessor replaces what answers for a mount while programs read, write,
// append and lock.
func TestProgramsDoNotNoticeASuccessor(t *testing.T) {
	mem, ns := memstore.New(fsm.New()), store.MakeNS(store.KindFile, 7)
	_, err := machine.NewClient(mem, ns).Format(t.Context(), &machine.Format{Mode: 0o777})
	require.NoError(t, err)
	cfg := mount.Config{Store: mem, FS: ns, Host: "test"}
	s := newSuccession(t, cfg)
	dir := s.server.Dir()
	other, err := mount.Open(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, other.Close(context.Background())) })
	there := mounted(t, other)

	// What is open, and has no name.
	nameless := openFiles(t, dir, 1)[0]
	_, err = nameless.WriteString("nameless")
	require.NoError(t, err)
	require.NoError(t, os.Remove(nameless.Name()))

	// A lock, and programs that wait for it here and there.
	guarded := filepath.Join(dir, "guarded")
	lock, err := os.Create(guarded)
	require.NoError(t, err)
	defer lock.Close()
	require.NoError(t, unix.Flock(int(lock.Fd()), unix.LOCK_EX))
	here := exec.CommandContext(t.Context(), "flock", guarded, "echo", "mine")
	here.Dir = dir
	said, err := os.CreateTemp(t.TempDir(), "")
	require.NoError(t, err)
	defer said.Close()
	here.Stdout, here.Stderr = said, said
	require.NoError(t, here.Start())

	stop := make(chan struct{})
	var programs sync.WaitGroup
	program := func(name string, flags int, step func(f *os.File, i int) error) {
		f, err := os.OpenFile(filepath.Join(dir, name), os.O_CREATE|os.O_RDWR|flags, 0o600)
		require.NoError(t, err)
		programs.Go(func() {
			defer f.Close()
			for i := 0; ; i++ {
				select {
				case <-stop:
					return
				default:
				}
				if err := step(f, i); err != nil {
					t.Errorf("%s, step %d: %v", name, i, err)
					return
				}
			}
		})
	}
	lines := 0
	program("log", os.O_APPEND, func(f *os.File, i int) error {
		lines = i + 1
		_, err := fmt.Fprintln(f, i)
		return err
	})
	program("large", 0, func(f *os.File, i int) error {
		b := make([]byte, 3<<20)
		for j := range b {
			b[j] = byte(i)
		}
		if err := f.Truncate(0); err != nil {
			return err
		}
		if _, err := f.WriteAt(b, 0); err != nil {
			return err
		}
		clear(b)
		if n, err := f.ReadAt(b, 0); err != nil || b[0] != byte(i) || b[n-1] != byte(i) {
			return fmt.Errorf("%d bytes of %d: %v", n, b[0], err)
		}
		return nil
	})
	program("names", 0, func(_ *os.File, i int) error {
		name := filepath.Join(dir, fmt.Sprintf("name-%d", i))
		if err := os.WriteFile(name, []byte(name), 0o600); err != nil {
			return err
		}
		if b, err := os.ReadFile(name); err != nil || string(b) != name {
			return fmt.Errorf("%q: %v", b, err)
		}
		return os.Remove(name)
	})
	for range 10 {
		time.Sleep(50 * time.Millisecond)
		s.replace()
		time.Sleep(10 * time.Millisecond)
		s.refuse()
		out, err := exec.CommandContext(t.Context(), "flock", "--nonblock", filepath.Join(there, "guarded"), "true").CombinedOutput()
		require.Error(t, err, "the lock is held: %s", out)
	}
	close(stop)
	programs.Wait()

	require.Empty(t, readFile(t, said.Name()))
	require.NoError(t, unix.Flock(int(lock.Fd()), unix.LOCK_UN))
	require.NoError(t, here.Wait())
	require.Equal(t, "mine\n", readFile(t, said.Name()))
	b := make([]byte, 20)
	n, _ := nameless.ReadAt(b, 0)
	require.Equal(t, "nameless", string(b[:n]))
	var want strings.Builder
	for i := range lines {
		fmt.Fprintln(&want, i)
	}
	require.Equal(t, want.String(), readFile(t, filepath.Join(there, "log")))
}

// A request that takes too long keeps the process where it is.
func TestWhoIsBusyStays(t *testing.T) {
	s := newStuck(t)
	server := served(t, s)
	c := exec.CommandContext(t.Context(), "cat", filepath.Join(server.Dir(), "f"))
	require.NoError(t, c.Start())
	<-s.asked
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	_, _, err := server.Pause(ctx)
	require.True(t, store.Is(err, store.KindTimeout), "%v", err)
	s.put(t, "g", "data")
	require.Equal(t, "data", readFile(t, filepath.Join(server.Dir(), "g")))
	require.NoError(t, c.Process.Kill())
	require.Error(t, c.Wait())
}
