package gateway

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strings"
	"syscall"

	"github.com/cairn-storage/cairn/fileapi/nfs"
	"github.com/cairn-storage/cairn/fileapi/nfs/export"
	"github.com/cairn-storage/cairn/fileapi/traffic"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/forwarded"
	"github.com/cairn-storage/cairn/internal/localuser"
)

// NFSConfig says where a process serves NFS.
type NFSConfig struct {
	Addr string // empty: nowhere
	// Fallback is tried if Addr has the standard port, and that is in use or privileged. Without
	// one the process then runs without NFS: its host may have another node, or another NFS server.
	Fallback  string
	Proxies   []string // see [nfs.Config]
	Advertise string   // that clients dial; empty: the listener's
	// LocalUsers may connect from this host. Any of them can claim to be any user of an export.
	LocalUsers localuser.Users
}

// NFS is the NFS listener of a process. Its addresses are empty if there is none.
type NFS struct {
	Addr  string // that clients dial
	Bound string // that it listens on

	server  *nfs.Server
	traffic traffic.Counter
}

func (n *NFS) start(cfg *FilesConfig) error {
	proxies, err := forwarded.Parse(cfg.NFS.Proxies)
	if err != nil {
		return err
	}
	l, err := cfg.NFS.listen(cfg.Logger)
	if err != nil {
		return fmt.Errorf("listen for NFS: %v (choose another address with --nfs)", err) // not wrapped: the listener for mounts is fine
	}
	if l == nil {
		return nil
	}
	n.Bound = l.Addr().String()
	n.Addr = cmp.Or(cfg.NFS.Advertise, dialable(n.Bound, cfg.Host))
	n.server, err = nfs.Serve(l, nfs.Config{
		Store: cfg.Store, Users: cfg.IAM, Audit: cfg.Audit, Region: cfg.Region, Key: cfg.Key, Proxies: proxies,
		Admit: cfg.NFS.LocalUsers.Admit, Traffic: &n.traffic, Clock: clustertime.Now, Logger: cfg.Logger, Registerer: cfg.Registerer,
		Tally: cfg.Tally, Gate: cfg.Gate,
	})
	return err
}

// listen returns nil if NFS is not to be served.
func (c *NFSConfig) listen(log *slog.Logger) (net.Listener, error) {
	if c.Addr == "" {
		return nil, nil
	}
	l, err := net.Listen("tcp", c.Addr)
	taken := errors.Is(err, syscall.EADDRINUSE) || errors.Is(err, os.ErrPermission)
	if !taken || !strings.HasSuffix(c.Addr, ":"+export.Port) {
		return l, err
	}
	if c.Fallback != "" {
		return net.Listen("tcp", c.Fallback)
	}
	level := slog.LevelWarn
	if strings.HasPrefix(c.Addr, "127.0.0.1:") { // the default, which nobody has asked for
		level = slog.LevelInfo
	}
	log.Log(context.Background(), level, "this node does not serve NFS; give the setting nfs a free address if it should", "err", err)
	return nil, nil
}

func (n *NFS) close() error {
	if n.server == nil {
		return nil
	}
	return n.server.Close()
}
