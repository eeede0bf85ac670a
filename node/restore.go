package node

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairn-storage/cairn/node/backup"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/mirror"
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/node/pki"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Backups returns what backs up and checks the cluster of a node that is ready.
func (n *Node) Backups() backup.Cluster {
	return backup.Cluster{
		Fabric: n.fabric, Root: n.root, Rows: n.rows, Key: n.ClusterKey(), Blobs: n.Store(), Machines: n.opts.Machines, Killpoint: n.opts.Killpoint,
	}
}

// Restored is what [Restore] has done.
type Restored struct {
	Node   string    `json:"node"`
	Era    store.Era `json:"era"`
	Groups []uint32  `json:"groups"` // of which the node has a replica now
	Disks  int       `json:"disks"`  // that were found to be the cluster's
	// KeptMirror is where the lost directory was rebuilt from its metadata mirror.
	KeptMirror string `json:"kept_mirror,omitempty"`
	// MirrorAwaited says that the node does that when a missing disk returns.
	MirrorAwaited bool `json:"mirror_awaited,omitempty"`
}

// restorer restores one node.
type restorer struct {
	root.Restoration
	cfg        *config.Config
	from       *backup.Backup
	machines   []store.Machine
	fs         vfs.FS     // of the metadata
	view       *root.View // as the backup has it
	signingKey []byte     // of a cluster that came from an off-site backup
}

// Restore gives a stopped node without metadata its identity and its replicas from a backup.
// All nodes must be given the same backup and era; era 0 is the one after the backup's. What
// is refused changes nothing, and what broke off may be repeated. See "Restoring" in the
// package's comment. Of the options, Machines and MetaFS count.
func Restore(ctx context.Context, cfg *config.Config, from *backup.Backup, era store.Era, o Options) (*Restored, error) {
	view, err := viewOf(ctx, from)
	if err != nil {
		return nil, err
	}
	if err := checkNotNewer(cfg, view.Version(), view.Cluster().Release); err != nil {
		return nil, err
	}
	keys, err := record.KeysOf(view, from.Key)
	if err != nil {
		return nil, err
	}
	r := &restorer{cfg: cfg, from: from, machines: o.Machines, fs: cmp.Or(o.MetaFS, vfs.Default), view: view, signingKey: keys.Signing}
	r.Era, r.Incarnation = cmp.Or(era, store.Era(view.Cluster().Era+1)), r.incarnation
	id, err := r.identity()
	if err != nil {
		return nil, err
	}
	disks, err := checkRestorable(r.fs, cfg, id)
	if err != nil {
		return nil, err
	}
	// Other nodes' groups too, so that all nodes refuse a backup or none does.
	from.Read.Store(0)
	for _, g := range from.Groups {
		if err := r.rows(ctx, g, func(_, _ []byte) error { return nil }); err != nil {
			return nil, err
		}
	}
	mirrors, err := disksOf(cfg.Disks, id.Cluster)
	if err != nil {
		return nil, err
	}
	kept, awaited, err := r.keepMirror(mirrors, len(id.Seeds) == 0)
	if err != nil {
		return nil, err
	}
	if err := mirror.Invalidate(mirrors); err != nil {
		return nil, err
	}
	if id.MirrorRestores, err = mirror.ReadRestores(mirrors); err != nil {
		return nil, err
	}
	if err := beginRestore(r.fs, cfg, id, disks); err != nil {
		return nil, err
	}
	groups, err := r.seed(ctx, id)
	if err != nil {
		return nil, err
	}
	id.Restoring = false
	return &Restored{id.Name, r.Era, groups, len(disks), kept, awaited}, id.write(filepath.Join(cfg.Dir, identityFile))
}

func viewOf(ctx context.Context, b *backup.Backup) (*root.View, error) {
	i := slices.IndexFunc(b.Groups, func(g backup.Group) bool { return g.ID == uint32(root.Group) })
	if i < 0 {
		return nil, store.Errorf(store.KindCorrupt, "restore", "%s lacks the root Raft group", b.ID)
	}
	var rows []*pb.Row
	err := b.Scan(ctx, b.Groups[i], func(key, value []byte) error {
		rows = append(rows, &pb.Row{Key: key, Value: value})
		return nil
	})
	if err != nil {
		return nil, err
	}
	view := root.NewView()
	return view, view.Update(rows, 1, true)
}

// derive returns 32 secret bytes that all nodes of this restore come to, and no others.
func (r *restorer) derive(use string) []byte {
	mac := hmac.New(sha256.New, slices.Concat(r.from.Key[:], r.signingKey))
	fmt.Fprintf(mac, "cairn restore\n%s\n%d\n%s", r.from.ID, r.Era, use)
	return mac.Sum(nil)
}

func (r *restorer) incarnation(node placement.NodeID) raftgroup.Incarnation {
	return raftgroup.Incarnation(r.derive(fmt.Sprint("incarnation ", uint32(node))))
}

// newCA makes the CA that shuts out all nodes which had no part in this restore.
func (r *restorer) newCA() (*pki.CA, error) {
	ca, err := pki.DeriveCA(r.derive("CA"), r.from.Taken)
	if err != nil {
		return nil, err
	}
	aead, err := sealer(r.from.Key)
	if err != nil {
		return nil, err
	}
	nonce := r.derive("nonce " + string(ca.KeyPEM))[:aead.NonceSize()]
	r.CACert, r.CAKeySealed = ca.CertPEM, aead.Seal(nonce, nonce, ca.KeyPEM, []byte(caLabel))
	return ca, nil
}

func (r *restorer) identity() (*Identity, error) {
	row := r.view.NodeNamed(r.cfg.Name)
	if row == nil || row.Zone != r.cfg.Zone {
		return nil, &store.Error{
			Op: "restore", Kind: store.KindNotFound, Err: fmt.Errorf("the backup has no node %s in zone %s", r.cfg.Name, r.cfg.Zone),
			Hint: "check the configuration; a node that was added after the backup must join again once the others are running",
		}
	}
	ca, err := r.newCA()
	if err != nil {
		return nil, err
	}
	id := &Identity{
		Cluster: r.view.Cluster().ClusterId, Node: nodeID(row), Name: row.Name, Zone: row.Zone,
		Incarnation: r.incarnation(nodeID(row)), Era: r.Era, Restoring: true, NewDir: true,
		Seeds: seedsOf(r.view, nodeID(row)), ClusterKey: r.from.Key[:], SigningKey: r.signingKey, CACert: string(ca.CertPEM),
		ClusterVersion: r.view.Cluster().FeatureLevel, ClusterRelease: r.view.Cluster().Release,
		CAGeneration: r.view.Cluster().CaGeneration,
	}
	return id, id.certify(ca, time.Now())
}

// rows puts those of a group as they are in the new era.
func (r *restorer) rows(ctx context.Context, g backup.Group, put func(key, value []byte) error) error {
	return r.from.Scan(ctx, g, func(key, value []byte) (err error) {
		if g.ID == uint32(root.Group) {
			value, err = r.Row(key, value)
		} else {
			value, err = meta.RestoreRow(r.machines, r.Era, key, value)
		}
		if err != nil {
			return err
		}
		return put(key, value)
	})
}

// seed makes the node's log and replicas.
func (r *restorer) seed(ctx context.Context, id *Identity) (groups []uint32, err error) {
	alone := fabric.NewNetwork().Join(id.Node)
	defer alone.Close()
	host, err := raftgroup.Open(raftgroup.Options{Dir: metaDir(r.cfg), FS: r.fs, Fabric: alone, Incarnation: id.Incarnation})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, host.Close()) }()
	groups = []uint32{}
	for _, g := range r.from.Groups {
		nodes := r.view.GroupNodes(g.ID)
		if !slices.Contains(nodes, id.Node) {
			continue
		}
		var voters []raftgroup.Member
		for _, n := range nodes {
			voters = append(voters, raftgroup.Member{Node: n, Incarnation: r.incarnation(n), Voter: true})
		}
		rows := func(put func(key, value []byte) error) error { return r.rows(ctx, g, put) }
		if err := host.Seed(raftgroup.GroupID(g.ID), voters, g.Time, rows); err != nil {
			return nil, fmt.Errorf("restore group %d: %w", g.ID, err)
		}
		groups = append(groups, g.ID)
	}
	return groups, nil
}
