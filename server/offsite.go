package server

import (
	"context"
	"path/filepath"

	"github.com/cairn-storage/cairn/account/kms/rootkey"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/server/offsite"
	"github.com/cairn-storage/cairn/server/offsite/single"
)

// awaitRestore returns at once, unless the cluster is being restored from an off-site backup.
func (s *Server) awaitRestore(ctx context.Context) error {
	dir := s.cfg.Settings.Dir
	credentials := func(ctx context.Context) error {
		return gateway.RestoreCredentials(ctx, s.iam, filepath.Join(dir, CredentialsFile), 1, s.cfg.RootAccess, s.cfg.Logger)
	}
	return offsite.Restore{Node: s.node, Dir: dir, Loaded: credentials, Watch: s.cfg.WatchRestore, Logger: s.cfg.Logger}.Await(ctx)
}

func (s *Server) startOffsite() error {
	s.offsite = offsite.Start(offsite.Config{
		Settings: s.cfg.Settings.Offsite, Region: s.cfg.Settings.Region, Nodes: s.cfg.Nodes, Now: s.node.Now,
		Store: s.cfg.Engine.Store(), Machines: StateMachines(), Volumes: s.volumes.Service, RootKeys: s.neededRootKeys, Logger: s.cfg.Logger,
	})
	return nil
}

// UnsavedKit returns the recovery kit of an off-site backup that was just set up, or nil.
func (s *Server) UnsavedKit(ctx context.Context) *client.OffsiteKit { return s.offsite.UnsavedKit(ctx) }

// neededRootKeys returns the names of the external root keys that wrap stored keys.
func (s *Server) neededRootKeys() (names []string) {
	for _, k := range s.rootKeys.Report().Keys {
		if k.Wrapped > 0 && k.Name != rootkey.Derived {
			names = append(names, k.Name)
		}
	}
	return names
}

func (s *Server) singleRestores() *single.Cluster {
	return &single.Cluster{
		Store: s.cfg.Engine.Store(), Machines: StateMachines(), ClusterKey: s.node.ClusterKey(), RootKeys: s.cfg.RootKeys, Region: s.cfg.Settings.Region,
		IAM: s.iam, Keys: s.kms, BucketKeys: s.bucketKeys, Volumes: s.volumes.Service, Files: s.files.Catalog, S3: s.s3, Logger: s.cfg.Logger,
		VolumeOps: s.volumes.Ops, FileOps: s.files.Ops,
	}
}
