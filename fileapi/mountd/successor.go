package mountd

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/account/iam/keysource"
	"github.com/cairn-storage/cairn/fileapi/fusefs"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/internal/handover"
	"github.com/cairn-storage/cairn/remote"
	"github.com/cairn-storage/cairn/store"
)

// The process of a mount can be replaced by another one, of any release that knows the version of
// what is passed: see package handover for who goes on when one of them dies. The new one signs in
// first, which may take long, and the old one answers meanwhile.

// mountVersion is that of mountOffer and mountState. Fields may be added without another one, if
// those who do not know them may ignore them.
const mountVersion = 1

const (
	// successorTime is what a successor gets until it is ready.
	successorTime = 2 * keysource.SignInTime
	// pauseTime is what the requests of programs get to be answered, before a successor is refused.
	pauseTime = 10 * time.Second
)

// mountTerms are what cannot change as long as a filesystem is mounted, and its Caching, which can.
type mountTerms struct {
	Cluster     []byte // the fingerprint of its CA
	Filesystem  store.NS
	Root        machine.Ino
	AccessPoint string
	Grant       guard.Grant
	ReadOnly    bool
	Flags       []string
	Caching     Caching
}

// mountOffer is what the process of a mount tells whoever wants to take its place.
type mountOffer struct {
	Version int
	Terms   mountTerms
	Secret  []byte // see remote.ClientConfig
	Session machine.SessionID
}

// mountState is all that the new process needs.
type mountState struct {
	Beyond uint64 // see remote.Client.Beyond
	Engine *mount.State
	Kernel *fusefs.State
}

// termsOf returns the terms of a mount of the directory at a path.
func termsOf(ctx context.Context, cluster *remote.Client, ca []byte, f *Daemon, path string) (mountTerms, error) {
	grant, err := guard.Decode(cluster.Grant())
	if err != nil {
		return mountTerms{}, err
	}
	t := mountTerms{
		Cluster: ca, Filesystem: cluster.NS(), AccessPoint: f.AccessPoint, Grant: *grant, ReadOnly: f.ReadOnly, Flags: f.Kernel, Caching: f.Caching,
	}
	t.Root, err = findDir(ctx, machine.NewClient(cluster, t.Filesystem), cmp.Or(t.Grant.Root, machine.Root), path)
	return t, err
}

func (m *mounted) options() fusefs.Options {
	t := &m.terms
	return fusefs.Options{Root: t.Root, Grant: t.Grant, ReadOnly: t.ReadOnly, Flags: t.Flags, Logger: m.log, StateTable: m.sup.stateTable}
}

// differ says in what these are not the terms of a mount; empty: they are. Options that are not
// given stay as they are.
func (t *mountTerms) differ(from *mountTerms) string {
	switch {
	case !bytes.Equal(t.Cluster, from.Cluster), t.Filesystem != from.Filesystem:
		return "a different filesystem is mounted there"
	case t.AccessPoint != from.AccessPoint:
		return "the existing mount uses a different access point, or none"
	case t.Root != from.Root:
		return "another directory of the filesystem is mounted there"
	case t.ReadOnly && !from.ReadOnly, len(t.Flags) > 0 && !slices.Equal(t.Flags, from.Flags):
		return "the existing mount has other options"
	case !bytes.Equal(t.Grant.Encode(), from.Grant.Encode()):
		return "the permissions granted by the cluster have changed"
	}
	return ""
}

// doorOf is by what name the process of a mount is found.
func doorOf(pid int) string { return fmt.Sprintf("cairn-mount-%d", pid) }

// awaitSuccessor lets other processes take the place of this one. The result ends that.
func (m *mounted) awaitSuccessor(l *handover.Listener) (end func()) {
	if l == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		for !m.given {
			c, err := l.Accept()
			if err != nil {
				return
			}
			hangUp := context.AfterFunc(ctx, func() { c.Close() })
			if err := m.pass(ctx, c); err != nil {
				m.log.Warn("the handover to a new process failed", "err", err)
			}
			hangUp()
			c.Close()
		}
	})
	return func() {
		cancel()
		l.Close()
		running.Wait()
	}
}

// pass lets another process take the place of this one. After an error this one goes on, and
// nobody has noticed anything but a moment's silence.
func (m *mounted) pass(ctx context.Context, c *handover.Conn) error {
	err := c.Bound(time.Now().Add(successorTime))
	if err == nil {
		err = c.Send(&mountOffer{Version: mountVersion, Terms: m.terms, Secret: m.cluster.Secret(), Session: m.fs.Session()})
	}
	if ready := false; err != nil || c.Receive(&ready) != nil {
		return err // it tells its user why it does not want to
	}
	ctx, cancel := context.WithTimeout(ctx, pauseTime)
	defer cancel()
	kernel, files, err := m.server.Pause(ctx)
	if err != nil {
		return errors.Join(err, c.Refuse(err))
	}
	engine, err := m.fs.Pause(ctx, files)
	if err != nil {
		err = errors.Join(err, c.Refuse(err))
	} else if m.given = m.give(c, &mountState{m.cluster.Beyond(), engine, kernel}); m.given {
		m.log.Info("a new process has taken over the mount")
		m.server.Leave()
		return nil
	}
	m.server.Resume()
	m.fs.Resume()
	return cmp.Or(err, errors.New("the new process did not confirm the handover"))
}

// give offers the mount to a successor, which has a supervisor of its own. Ours must not restart this
// process once the successor may be serving.
func (m *mounted) give(c *handover.Conn, st *mountState) (given bool) {
	m.sup.Release()
	if given = c.Give(st, m.server.Device()); !given {
		m.keep()
	}
	return given
}
