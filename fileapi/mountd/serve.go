package mountd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/iam/keysource"
	"github.com/cairn-storage/cairn/fileapi/diskcache"
	"github.com/cairn-storage/cairn/fileapi/fusefs"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/internal/handover"
	"github.com/cairn-storage/cairn/remote"
	"github.com/cairn-storage/cairn/store"
)

// Result tells of a mount that can be used.
type Result struct {
	Event      string `json:"event,omitempty"` // mounted, if the process stays: a line as those of `cairn server`
	Filesystem string `json:"filesystem"`
	Dir        string `json:"dir"`
	PID        int    `json:"pid"`           // of the process that answers for it
	Log        string `json:"log,omitempty"` // its file; without one it is standard error
}

// FarewellTime is what the cluster gets to hear that a mount is over. All that was written is
// committed then.
const FarewellTime = 10 * time.Second

// mounted is a filesystem on a directory of this machine, for which this process answers.
type mounted struct {
	terms   mountTerms
	cluster *remote.Client
	cache   *diskcache.Cache // nil: there is none
	fs      *mount.FS
	server  *fusefs.Server
	log     *slog.Logger
	sup     *supervision
	nodes   []string // that it was given
	login   mountLogin
	given   bool // another process goes on with it
}

// mount mounts a filesystem or a bucket, or recovers its mount, and answers until it is unmounted or
// ctx ends.
func (f *Daemon) mount(ctx context.Context, source, dir string, sup *supervision) error {
	if strings.HasPrefix(source, BucketScheme) {
		return f.mountBucket(ctx, source, dir, sup)
	}
	m, anew := &mounted{log: sup.log, sup: sup}, false
	door, err := handover.Listen(doorOf(os.Getpid())) // before the kernel can name this process to a successor
	if err != nil {
		m.log.Warn("this process cannot be replaced: `cairn mount --reconnect` will fail", "err", err)
	}
	if sup.Inherited != nil {
		name, _, _ := strings.Cut(source, ":")
		err = m.recover(ctx, f, name)
	} else {
		anew, err = f.startServing(ctx, m, source, dir)
	}
	if err != nil {
		return err
	}
	m.fs.ReportStalled(m.server.Stalled)
	_ = os.Chdir("/") // so that whatever we were started on can be unmounted
	closeDoor := m.awaitSuccessor(door)
	if sup.Inherited == nil {
		err = f.Mounted(&Result{Event: "mounted", Filesystem: source, Dir: m.server.Dir(), PID: os.Getpid()})
	}
	if err != nil && anew {
		err = errors.Join(err, m.server.Unmount())
	} else {
		err = untilUnmounted(ctx, m.server, m.log)
	}
	closeDoor()
	sup.Release() // not deferred: a panic must leave the checkpoint in place
	return errors.Join(err, m.close())
}

// startServing mounts a filesystem, and reports whether it did; or it takes over a running mount.
func (f *Daemon) startServing(ctx context.Context, m *mounted, source, dir string) (anew bool, err error) {
	name, path, _ := strings.Cut(source, ":")
	t, err := f.FindFilesystem(ctx, name)
	if err == nil {
		m.login, err = loginOf(ctx, t.Key, t.Region, t.ClusterDir)
	}
	if err != nil {
		return false, err
	}
	m.nodes = t.Nodes
	cfg := remote.ClientConfig{Nodes: t.Nodes, Standbys: f.Standbys, CA: t.CA, Service: t.Login, Filesystem: t.Name, AccessPoint: f.AccessPoint}
	ctx, cancel := context.WithTimeout(ctx, f.Wait)
	defer cancel()
	if f.Reconnect {
		if err := m.reconnect(ctx, f, cfg, path, dir); err != nil || m.server != nil {
			return false, err
		}
	}
	return true, m.mountAnew(ctx, f, cfg, source, path, dir)
}

// mountAnew mounts a filesystem where nothing is mounted.
func (m *mounted) mountAnew(ctx context.Context, f *Daemon, cfg remote.ClientConfig, source, path, dir string) (err error) {
	if m.cluster, err = remote.Open(ctx, cfg); err != nil {
		return err
	}
	if m.terms, err = termsOf(ctx, m.cluster, cfg.CA, f, path); err == nil {
		err = m.open(ctx)
	}
	if err != nil {
		m.disconnect()
		return err
	}
	o := m.options()
	o.Source, o.NotEmpty = source, f.Nonempty
	if m.server, err = fusefs.Mount(dir, m.fs, o); err != nil {
		return errors.Join(err, m.close())
	}
	m.keep()
	return nil
}

// open begins a session with the filesystem.
func (m *mounted) open(ctx context.Context) error {
	cfg, err := m.engine()
	if err == nil {
		m.fs, err = mount.Open(ctx, cfg)
	}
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
	ctx, cancel := context.WithTimeout(context.Background(), FarewellTime)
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

// Session runs do in a session with the filesystem, as a mount has, but without a kernel.
func (t *Target) Session(ctx context.Context, log *slog.Logger, do func(*mount.FS) error) (err error) {
	signIn, cancel := context.WithTimeout(ctx, keysource.SignInTime)
	defer cancel()
	m := &mounted{log: log}
	m.terms.Caching.WriteBehind = true // imports and clones sync before they report success
	m.cluster, err = remote.Open(signIn, remote.ClientConfig{Nodes: t.Nodes, CA: t.CA, Service: t.Login, Filesystem: t.Name})
	if store.Is(err, store.KindDenied) {
		err = fmt.Errorf("%w; use --cluster-profile to choose the access key", err)
	}
	if err != nil {
		return err
	}
	if err := m.open(signIn); err != nil {
		m.disconnect()
		return err
	}
	defer func() { _ = m.close() }() // do has met any loss
	grant, err := guard.Decode(m.cluster.Grant())
	if err != nil {
		return err
	}
	if grant.Squash { // the attributes that only root sees would be left out unnoticed
		return &store.Error{Op: "open filesystem", Kind: store.KindDenied, Resource: t.Name, Hint: "the filesystem's policy must grant ClientRootAccess to this access key"}
	}
	return do(m.fs)
}
