package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/fileapi/diskcache"
	"github.com/cairn-storage/cairn/fileapi/fusefs"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/server/remote"
	"github.com/cairn-storage/cairn/store"
)

// mountResult tells of a mount that can be used.
type mountResult struct {
	Event      string `json:"event,omitempty"` // mounted, if the process stays: a line as those of `cairn server`
	Filesystem string `json:"filesystem"`
	Dir        string `json:"dir"`
	PID        int    `json:"pid"`           // of the process that answers for it
	Log        string `json:"log,omitempty"` // its file; without one it is standard error
}

const (
	// signInTime is what the cluster gets to answer. At a boot it may begin with the mount.
	signInTime = time.Minute
	// farewellTime is what it gets to hear that a mount is over. All that was written is
	// committed then.
	farewellTime = 10 * time.Second
)

// mounted is a filesystem on a directory of this machine, for which this process answers.
type mounted struct {
	terms   mountTerms
	cluster *remote.Client
	cache   *diskcache.Cache // nil: there is none
	fs      *mount.FS
	server  *fusefs.Server
	log     *slog.Logger
	given   bool // another process goes on with it
}

// mount mounts a filesystem or a bucket and answers until it is unmounted or ctx ends.
func (g *global) mount(ctx context.Context, f *mountFlags, source, dir string) (err error) {
	log := slog.New(slog.NewTextHandler(g.err, nil))
	if strings.HasPrefix(source, bucketScheme) {
		return g.mountBucket(ctx, f, source, dir, log)
	}
	name, path, _ := strings.Cut(source, ":")
	cfg, err := g.mountConfig(ctx, f, name)
	if err != nil {
		return err
	}
	signIn, cancel := context.WithTimeout(ctx, f.wait)
	defer cancel()
	var m *mounted
	if f.reconnect {
		m, err = reconnect(signIn, f, cfg, path, dir, log)
	}
	anew := m == nil
	if anew && err == nil {
		m, err = mountAnew(signIn, f, cfg, source, path, dir, log)
	}
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, m.close()) }()
	m.fs.ReportStalled(m.server.Stalled)
	_ = os.Chdir("/") // so that whatever we were started on can be unmounted
	defer m.awaitSuccessor()()
	err = g.sayMounted(&mountResult{Event: "mounted", Filesystem: source, Dir: m.server.Dir(), PID: os.Getpid()})
	if err != nil && anew {
		return errors.Join(err, m.server.Unmount())
	}
	return untilUnmounted(ctx, m.server, log)
}

// mountAnew mounts a filesystem where nothing is mounted.
func mountAnew(ctx context.Context, f *mountFlags, cfg remote.ClientConfig, source, path, dir string, log *slog.Logger) (*mounted, error) {
	m := &mounted{log: log}
	var err error
	if m.cluster, err = remote.Open(ctx, cfg); err != nil {
		return nil, err
	}
	if m.terms, err = termsOf(ctx, m.cluster, cfg.CA, f, path); err == nil {
		err = m.open(ctx)
	}
	if err != nil {
		m.disconnect()
		return nil, err
	}
	o := m.terms.options(log)
	o.Source, o.NotEmpty = source, f.nonempty
	if m.server, err = fusefs.Mount(dir, m.fs, o); err != nil {
		return nil, errors.Join(err, m.close())
	}
	return m, nil
}

// open begins a session with the filesystem.
func (m *mounted) open(ctx context.Context) error {
	cfg, err := m.engine()
	if err != nil {
		return err
	}
	if cfg.Host, err = os.Hostname(); err != nil {
		return err
	}
	m.fs, err = mount.Open(ctx, cfg)
	return err
}

// disconnect closes what is below the engine.
func (m *mounted) disconnect() {
	if m.cache != nil {
		_ = m.cache.Close() // it has nothing that could be lost
	}
	m.cluster.Close()
}

// close ends the session with the filesystem, unless another process goes on in it. The error says
// what is lost.
func (m *mounted) close() error {
	defer m.disconnect()
	if m.given {
		m.fs.Leave()
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), farewellTime)
	defer cancel()
	lost := m.fs.Drain(ctx)
	if lost != nil {
		lost = &store.Error{Op: "close mount", Kind: store.KindUnavailable, Err: lost, Hint: "buffered changes were not committed and may be lost; see `cairn status`"}
	} else {
		lost = m.fs.Lost()
	}
	if err := m.fs.Close(ctx); err != nil && lost == nil {
		m.log.Warn("could not close the session; the cluster drops it when its lease expires", "err", err)
	}
	return lost
}

// findDir returns the directory at a path below another. Symbolic links are not followed.
func findDir(ctx context.Context, fs *machine.Client, at machine.Ino, path string) (machine.Ino, error) {
	for name := range strings.SplitSeq(path, "/") {
		if name == "" {
			continue
		}
		a, err := fs.Lookup(ctx, &machine.Caller{}, at, name)
		if err == nil && a.Type != machine.TypeDir {
			err = store.Errorf(store.KindInvalid, "look up "+name, "not a directory")
		}
		if err != nil {
			return 0, &store.Error{Op: "mount", Kind: store.KindOf(err), Resource: path, Err: err, Hint: "mount the whole filesystem and create the directory"}
		}
		at = a.Ino
	}
	return at, nil
}

// untilUnmounted returns when the filesystem is unmounted. When ctx ends it does that itself;
// who uses the filesystem then may go on to the end.
func untilUnmounted(ctx context.Context, s *fusefs.Server, log *slog.Logger) error {
	unmounted := make(chan struct{})
	go func() { s.Wait(); close(unmounted) }()
	select {
	case <-unmounted:
		return nil
	case <-ctx.Done():
	}
	err := s.Unmount()
	if store.Is(err, store.KindConflict) {
		log.Warn("the filesystem is detached but still in use; the process exits when the last file is closed", "err", err)
		err = s.Detach()
		s.Wait()
	}
	return err
}

func (g *global) sayMounted(m *mountResult) error {
	if g.json && m.Event != "" {
		return json.NewEncoder(g.out).Encode(m)
	}
	if g.json {
		return writeJSON(g.out, m)
	}
	text := fmt.Sprintf("mounted %s on %s; unmount it with `cairn umount %s`", m.Filesystem, m.Dir, m.Dir)
	if m.Log != "" {
		text += "; log: " + m.Log
	}
	_, err := fmt.Fprintln(g.out, text)
	return err
}
