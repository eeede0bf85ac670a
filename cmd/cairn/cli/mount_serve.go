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
	"github.com/cairn-storage/cairn/internal/handover"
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
	sup     *supervision
	nodes   []string // that it was given
	login   mountLogin
	given   bool // another process goes on with it
}

// mount mounts a filesystem or a bucket, or recovers its mount, and answers until it is unmounted or
// ctx ends.
func (g *global) mount(ctx context.Context, f *mountFlags, source, dir string, sup *supervision) error {
	if strings.HasPrefix(source, bucketScheme) {
		return g.mountBucket(ctx, f, source, dir, sup)
	}
	if f.fsGroup != "" {
		return usagef("--fs-group applies only to buckets, but %s is a filesystem; use chgrp", source)
	}
	if strings.HasPrefix(source, "/") {
		return usagef("%s is a path, not a filesystem; the filesystem comes first, and in /etc/fstab it is written NAME:/", source)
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
		anew, err = g.startServing(ctx, m, f, source, dir)
	}
	if err != nil {
		return err
	}
	m.fs.ReportStalled(m.server.Stalled)
	_ = os.Chdir("/") // so that whatever we were started on can be unmounted
	closeDoor := m.awaitSuccessor(door)
	if sup.Inherited == nil {
		err = g.sayMounted(&mountResult{Event: "mounted", Filesystem: source, Dir: m.server.Dir(), PID: os.Getpid()})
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
func (g *global) startServing(ctx context.Context, m *mounted, f *mountFlags, source, dir string) (anew bool, err error) {
	name, path, _ := strings.Cut(source, ":")
	cfg, login, err := g.mountConfig(ctx, f, name)
	if err != nil {
		return false, err
	}
	m.nodes, m.login = cfg.Nodes, login
	ctx, cancel := context.WithTimeout(ctx, f.wait)
	defer cancel()
	if f.reconnect {
		if err := m.reconnect(ctx, f, cfg, path, dir); err != nil || m.server != nil {
			return false, err
		}
	}
	return true, m.mountAnew(ctx, f, cfg, source, path, dir)
}

// mountAnew mounts a filesystem where nothing is mounted.
func (m *mounted) mountAnew(ctx context.Context, f *mountFlags, cfg remote.ClientConfig, source, path, dir string) (err error) {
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
	o.Source, o.NotEmpty = source, f.nonempty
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
