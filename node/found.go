package node

import (
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"time"

	"github.com/cairn-storage/cairn/internal/listen"
	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/pki"
	"github.com/cairn-storage/cairn/store"
)

// Found makes the identity of the first node of a new cluster in cfg.Dir: the
// cluster's id, key and CA, and node number 1. Nothing else is written until
// the node is opened. It refuses to if a disk belongs to a cluster: then this is a node
// that lost its directory.
func Found(cfg *config.Config) error {
	for _, d := range cfg.Disks {
		if err := unclaimed(d.Path); err != nil {
			return err
		}
	}
	id := &Identity{Cluster: make([]byte, 16), Node: 1, Name: cfg.Name, Zone: cfg.Zone, Fresh: true, NewDir: true, Founder: true}
	id.ClusterVersion, id.ClusterRelease = uint32(knownVersions(cfg).Max), version.Release
	rand.Read(id.Cluster) // never fails
	id.Incarnation = newIncarnation()
	key, err := pki.NewClusterKey()
	if err != nil {
		return err
	}
	id.ClusterKey = key[:]
	if err := id.inherit(cfg.Dir); err != nil {
		return err
	}
	ca, err := pki.NewCA(time.Now())
	if err != nil {
		return err
	}
	id.CACert, id.CAKey = string(ca.CertPEM), string(ca.KeyPEM)
	if err := id.certify(ca, time.Now()); err != nil {
		return err
	}
	return id.Save(cfg.Dir)
}

// certify gives the identity a new key and its certificate.
func (id *Identity) certify(ca *pki.CA, now time.Time) error {
	nodeKey, keyPEM, err := pki.NewKey()
	if err != nil {
		return err
	}
	public, err := pki.PublicKey(nodeKey)
	if err != nil {
		return err
	}
	cert, err := ca.SignNode(id.Node, public, now)
	if err != nil {
		return err
	}
	id.Cert, id.Key = string(cert), string(keyPEM)
	return nil
}

// unclaimed refuses a disk that a cluster has adopted.
func unclaimed(path string) error {
	id, err := identifyAt(path)
	switch {
	case store.Is(err, store.KindNotFound):
		return nil
	case err != nil:
		return fmt.Errorf("%s: %w", path, err)
	case id.Cluster != [16]byte{}:
		return memberAlready(fmt.Errorf("disk %s belongs to cluster %x", path, id.Cluster))
	}
	return nil
}

// awaitedFor is how long members are listened for. Each tries once a second.
const awaitedFor = 2 * time.Second

// Unawaited refuses, with an error of [store.KindConflict], to take a node for the first
// of a cluster that members of a cluster try to reach at its address. It is for nodes
// in processes of their own, before [Found]: a node whose directory and disks are lost
// has no other way to know.
func Unawaited(ctx context.Context, cfg *config.Config) error {
	l, err := net.Listen("tcp", cfg.Listen)
	if err != nil {
		return fmt.Errorf("listen for other nodes: %w; %s", err, listen.Advice(err))
	}
	ctx, cancel := context.WithTimeout(ctx, awaitedFor)
	defer cancel()
	if fabric.Awaited(ctx, l) {
		return memberAlready(fmt.Errorf("members of an existing cluster are contacting a node at %s", cfg.Listen))
	}
	return nil
}

func memberAlready(why error) error {
	return &store.Error{
		Op: "bootstrap a cluster", Kind: store.KindConflict, Err: why,
		Hint: "this node belonged to a cluster and lost its directory: to rejoin, run `cairn node token` on another node and `cairn join TOKEN` here; " +
			"if no other node has the metadata, see `cairn restore --help`; " +
			"to bootstrap a new cluster, stop the old one and use other disks: these may hold the only copy of its data",
	}
}
