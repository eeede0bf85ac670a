package offsite

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/kms/rootkey"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/local"
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/node/offsite/restore"
	"github.com/cairn-storage/cairn/node/offsite/target"
	"github.com/cairn-storage/cairn/server"
	"github.com/cairn-storage/cairn/server/gateway"
)

const (
	anyPort  = "127.0.0.1:0"
	patience = 5 * time.Minute
	kib, mib = 1 << 10, 1 << 20
)

var (
	oneNode    = local.Layout{Zones: 1, Nodes: 1}
	threeNodes = local.Layout{Zones: 3, Nodes: 1}
	sixNodes   = local.Layout{Zones: 3, Nodes: 2}
)

// cluster is a dev cluster with its clients.
type cluster struct {
	t        *testing.T
	dir      string
	layout   local.Layout
	groups   int
	offsite  config.Offsite
	rootKeys rootkey.Ring
	log      slog.Handler
	behind   atomic.Int64 // nanoseconds, of the engine's clock

	cell     *local.Cell
	at       server.Addresses
	admin    *client.Client
	s3       *s3.Client
	restored *client.OffsiteRestored
	stop     func()
}

// newCluster returns a cluster that is not started, and that takes one point by itself.
func newCluster(t *testing.T, layout local.Layout, to target.Location) *cluster {
	c := &cluster{t: t, dir: t.TempDir(), layout: layout, groups: 3, offsite: config.Default().Offsite}
	c.log = slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelError})
	c.offsite.Target = to.URL
	c.offsite.Endpoint = to.Endpoint
	c.offsite.Interval = 1000 * time.Hour
	return c
}

func (c *cluster) start() *cluster {
	require.NoError(c.t, c.tryStart(c.t.Context()))
	if c.offsite.Target != "" && c.restored == nil {
		c.await("the first point", func(s *client.OffsiteStatus) bool { return s.Verified != nil && s.Running == nil })
	}
	return c
}

func (c *cluster) tryStart(ctx context.Context) error {
	t := c.t
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	log := slog.New(c.log)
	cell := must(local.Open(ctx, local.Config{
		Dir: c.dir, Layout: c.layout, Machines: server.StateMachines(), Logger: log,
		Clock: func() time.Time { return time.Now().Add(-time.Duration(c.behind.Load())) },
		Configure: func(n *config.Config) {
			n.Offsite = c.offsite
			n.MetaGroups = c.groups
		},
	}))(t)
	if err := cell.WaitReady(ctx); err != nil {
		return errors.Join(err, cell.Close())
	}
	settings := config.Default()
	settings.Dir, settings.Region, settings.Offsite = c.dir, "us-east-1", c.offsite
	settings.Admin, settings.S3, settings.NBD, settings.Files = anyPort, anyPort, anyPort, anyPort
	s, err := server.Start(ctx, server.Config{
		Settings: settings, Engine: cell, Names: cell.Store(), Nodes: cell.Live, Dev: cell, Founder: true, RootKeys: c.rootKeys,
		Logger: log, RequestLogger: slog.New(slog.DiscardHandler),
		WatchRestore: func(*record.Meter) func(*client.OffsiteRestored) {
			return func(r *client.OffsiteRestored) { c.restored = r }
		},
	})
	if err != nil {
		return errors.Join(err, cell.Close())
	}
	c.stop = sync.OnceFunc(func() { _, _ = s.Close(), cell.Close() })
	t.Cleanup(c.stop)
	info := must(client.ReadServerInfo(c.dir))(t)
	c.cell, c.at = cell, s.Addresses()
	c.admin = must(client.New(client.Config{Address: info.URL, Token: info.Token}))(t)
	c.s3 = s3At(c.at.S3, c.rootKey())
	return nil
}

func (c *cluster) rootKey() gateway.Credentials {
	return must(gateway.ReadCredentials(filepath.Join(c.dir, server.CredentialsFile)))(c.t)
}

func s3At(endpoint string, key gateway.Credentials) *s3.Client {
	return s3.New(s3.Options{
		BaseEndpoint: &endpoint, Region: "us-east-1", UsePathStyle: true,
		Credentials: aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
			return aws.Credentials{AccessKeyID: key.AccessKey, SecretAccessKey: key.Secret}, nil
		}),
	})
}

// destroy returns all that is left of the cluster.
func (c *cluster) destroy() client.OffsiteKit {
	kit := c.kit()
	c.stop()
	require.NoError(c.t, os.RemoveAll(c.dir))
	return kit
}

func (c *cluster) kit() client.OffsiteKit { return *must(c.admin.OffsiteKit(c.t.Context()))(c.t) }

// toRestore returns a cluster that restores a point when it is started.
func toRestore(t *testing.T, layout local.Layout, kit client.OffsiteKit, which client.OffsiteSelection) *cluster {
	c := newCluster(t, layout, target.Location{})
	c.groups = 2
	order := &restore.Order{Kit: kit, OffsiteSelection: which}
	require.NoError(t, order.Choose(t.Context(), must(order.Find(t.Context()))(t)))
	require.NoError(t, order.Save(local.FounderDir(c.dir)))
	return c
}

var newest client.OffsiteSelection

func at(p *client.OffsitePoint) client.OffsiteSelection { return client.OffsiteSelection{Point: p.ID} }

// point takes a complete point. On a busy machine a run may fail.
func (c *cluster) point() (p *client.OffsitePoint) {
	c.t.Helper()
	eventually(c.t, func() (err error) {
		p, err = c.admin.RunOffsite(c.t.Context(), nil)
		if err == nil && !p.Complete {
			err = fmt.Errorf("gaps: %q", p.Gaps)
		}
		return err
	})
	return p
}

func (c *cluster) verifyAll(which client.OffsiteSelection) *client.OffsiteVerification {
	return must(c.admin.VerifyOffsite(c.t.Context(), client.OffsiteVerifyRequest{OffsiteSelection: which, All: true}, nil))(c.t)
}

func (c *cluster) restoreOne(p *client.OffsitePoint, kind, name, part, newName string) (*client.OffsiteRestored, error) {
	return c.admin.RestoreOffsite(c.t.Context(), client.OffsiteRestoreRequest{OffsiteSelection: at(p), Kind: kind, Name: name, Path: part, NewName: newName}, nil)
}

func (c *cluster) await(what string, reached func(*client.OffsiteStatus) bool) {
	c.t.Helper()
	eventually(c.t, func() error {
		s, err := c.admin.Status(c.t.Context())
		if err == nil && (s.Offsite == nil || !reached(s.Offsite)) {
			err = fmt.Errorf("waiting for %s: %+v", what, s.Offsite)
		}
		return err
	})
}

func eventually(t *testing.T, try func() error) {
	t.Helper()
	require.NoError(t, persist(t.Context(), try))
}

// persist repeats try until it succeeds.
func persist(ctx context.Context, try func() error) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for {
		if err := try(); err == nil || retry.Sleep(ctx, 100*time.Millisecond) != nil {
			return err
		}
	}
}

func must[T any](v T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		require.NoError(t, err)
		return v
	}
}
