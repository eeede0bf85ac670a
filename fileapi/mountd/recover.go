package mountd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/cairn-storage/cairn/account/iam/keysource"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/fileapi/fusefs"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/remote"
)

// mountLogin is how a restarted worker gets credentials. It has no admin API to ask, and another
// working directory.
type mountLogin struct {
	Region     string
	ClusterDir string
	Key        sigv4.AccessKey // the one that the mount began with, in case its source is gone
}

func loginOf(ctx context.Context, key keysource.Source, region, clusterDir string) (mountLogin, error) {
	k, err := key.Retrieve(ctx)
	if err == nil && clusterDir != "" {
		clusterDir, err = filepath.Abs(clusterDir)
	}
	return mountLogin{region, clusterDir, k}, err
}

func (l *mountLogin) source(ctx context.Context, f *Daemon) keysource.Source {
	return keysource.Search{Profile: f.Profile, Region: l.Region, Dir: l.ClusterDir}.Resume(ctx, l.Key)
}

// mountCheckpoint is what the supervisor of a filesystem's mount keeps, beside the state table.
type mountCheckpoint struct {
	Dir    string
	Nodes  []string
	Login  mountLogin
	Terms  mountTerms
	Secret []byte // see remote.ClientConfig
	Beyond uint64 // see remote.Client.Beyond
	Init   []byte // see fusefs.State
}

// keep makes the mount survive a crash from now on.
func (m *mounted) keep() {
	m.sup.keep(&mountCheckpoint{m.server.Dir(), m.nodes, m.login, m.terms, m.cluster.Secret(), m.cluster.Beyond(), m.server.Init()}, m.server)
}

// recover takes the place of a worker that crashed.
func (m *mounted) recover(ctx context.Context, f *Daemon, name string) error {
	var k mountCheckpoint
	records, err := m.sup.inherit(&k)
	if err != nil {
		return err
	}
	m.nodes = k.Nodes
	m.login = k.Login
	m.terms = k.Terms
	kernel, ids := fusefs.Recover(k.Init, records)
	var files []mount.File
	err = m.sup.whileMounted(ctx, func(ctx context.Context) (err error) {
		m.cluster, err = remote.Open(ctx, remote.ClientConfig{
			Nodes: k.Nodes, Standbys: f.Standbys, CA: k.Terms.Cluster, Service: guard.Login{Region: k.Login.Region, Key: k.Login.source(ctx, f)},
			Filesystem: name, AccessPoint: k.Terms.AccessPoint, Secret: k.Secret,
		})
		if err != nil {
			return err
		}
		if m.cluster.NS() != k.Terms.Filesystem {
			return errors.New("it was deleted, and another filesystem has its name")
		}
		m.cluster.Continue(k.Beyond + m.sup.skipped())
		engine, err := m.engine()
		if err == nil {
			m.fs, files, err = mount.Recover(ctx, engine, records, ids)
		}
		return err
	})
	if err == nil {
		m.server, err = fusefs.Adopt(k.Dir, m.fs, m.options(), kernel, files, m.sup.Inherited.File)
	}
	if err != nil {
		return fmt.Errorf("recover the mount of %s: %w", name, err)
	}
	m.resume()
	m.log.Info("the mount has recovered", "open_files", len(ids))
	return nil
}

// resume begins to serve a mount that another process had.
func (m *mounted) resume() {
	m.keep()
	m.server.Resume()
	m.fs.Resume()
}
