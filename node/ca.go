package node

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/node/pki"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// CAFile is the file in a node's directory with the CA certificates that the node trusts, for
// clients such as curl. The node never reads it.
const CAFile = "ca.pem"

// certificates signs with the cluster's CA, follows its rotations, and renews the node's certificate.
type certificates struct {
	*member
	replicas *replicas
	register func(context.Context) error                     // tells the root group of a new generation
	contacts func(ctx context.Context, adrift bool) []string // addresses of other nodes

	generation atomic.Uint32 // of the CA that the identity has
}

// CA returns the certificates (PEM) of the CAs that the node trusts. The first one signs.
func (c *certificates) CA() []byte {
	if creds := c.opts.Credentials; creds != nil {
		return creds.CA()
	}
	return []byte(c.id.CACert)
}

func trustedBy(cluster *pb.ClusterRow) []byte {
	return slices.Concat(cluster.CaCert, cluster.FormerCaCert)
}

// signer unseals the CA of a cluster's row, which any member can.
func (c *certificates) signer(cluster *pb.ClusterRow) (*pki.CA, error) {
	if len(cluster.CaKeySealed) == 0 || cluster.CaGeneration < c.generation.Load() {
		return nil, store.Errorf(store.KindUnavailable, "sign certificate", "this node does not have the current cluster map yet")
	}
	keyPEM, err := unseal(c.clusterKey(), caLabel, cluster.CaKeySealed)
	if err != nil {
		return nil, err
	}
	return pki.LoadCA(cluster.CaCert, keyPEM)
}

// SignServer returns a certificate of the cluster's CA for a listener with the given host names and
// addresses.
func (c *certificates) SignServer(hosts []string) (*tls.Certificate, error) {
	cluster := c.root.View().Cluster()
	ca, err := c.signer(cluster)
	if err != nil {
		return nil, err
	}
	return ca.SignServer(hosts, cluster.CaLinks, c.opts.Clock(), c.systemTime())
}

// RotateCA begins to replace the cluster's CA. The nodes finish that by themselves.
func (c *certificates) RotateCA(ctx context.Context) error {
	if err := c.root.Sync(ctx); err != nil {
		return err
	}
	cluster := c.root.View().Cluster()
	ca, err := c.signer(cluster)
	if err != nil {
		return err
	}
	next, links, err := ca.Rotate(cluster.CaLinks, c.opts.Clock())
	if err != nil {
		return err
	}
	sealed, err := seal(c.clusterKey(), caLabel, next.KeyPEM)
	if err != nil {
		return err
	}
	return c.root.RotateCA(ctx, &pb.RotateCA{Generation: cluster.CaGeneration, Cert: next.CertPEM, KeySealed: sealed, Links: links})
}

// followCA does this node's part of a rotation: it saves the new trust and a new certificate in one
// write, starts to use them, and only then registers the generation. After a restart the view
// replays old rows, which the saved generation keeps out.
func (c *certificates) followCA(ctx context.Context) error {
	cluster := c.root.View().Cluster()
	if cluster.CaGeneration > c.generation.Load() {
		if err := c.adoptCA(cluster); err != nil {
			return err
		}
	}
	if !c.isRegistered() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, registerTimeout)
	defer cancel()
	if c.root.View().Node(c.id.Node).GetCaGeneration() < c.generation.Load() {
		return c.register(ctx)
	}
	if c.replicas.leadsRoot() {
		return cmp.Or(c.root.RetireCA(ctx), c.renewCA(ctx, cluster))
	}
	return nil
}

// plausibleYear is one that has begun. A host that has lost its time starts long before it.
const plausibleYear = 2025

// renewCA replaces a CA that is outside its dates by both the cluster time and the system clock, as
// one is that was made under a wrong clock. Nodes ignore those dates, but clients such as curl do not.
func (c *certificates) renewCA(ctx context.Context, cluster *pb.ClusterRow) error {
	start, end, err := pki.Dates(cluster.CaCert)
	if err != nil || len(cluster.FormerCaCert) > 0 || c.isOldCluster() {
		return err
	}
	for _, now := range []time.Time{c.opts.Clock(), c.systemTime()} {
		if now.Year() < plausibleYear || now.After(start) && now.Before(end) {
			return nil
		}
	}
	c.log.Warn("the cluster's CA is not valid now, and is rotated", "valid_from", start, "valid_until", end)
	return c.RotateCA(ctx)
}

func (c *certificates) adoptCA(cluster *pb.ClusterRow) error {
	ca, err := c.signer(cluster)
	if err != nil {
		return err
	}
	next := Identity{Node: c.id.Node}
	if err := next.certify(ca, c.opts.Clock()); err != nil {
		return err
	}
	next.CACert = string(trustedBy(cluster))
	next.Cert += string(cluster.CaLinks)
	err = c.stored.amend(func(id *Identity) {
		id.CAGeneration = cluster.CaGeneration
		id.CACert = next.CACert
		id.CAKey = ""
		id.Cert = next.Cert
		id.Key = next.Key
	})
	if err == nil {
		err = c.opts.Credentials.Set([]byte(next.CACert), []byte(next.Cert), []byte(next.Key))
	}
	if err != nil {
		return err
	}
	c.generation.Store(cluster.CaGeneration)
	c.publishCA()
	c.log.Info("the cluster's CA has changed", "generation", cluster.CaGeneration, "former_trusted", len(cluster.FormerCaCert) > 0)
	return nil
}

func (c *certificates) publishCA() {
	path := filepath.Join(c.cfg.Dir, CAFile)
	if have, _ := os.ReadFile(path); bytes.Equal(have, c.CA()) {
		return
	}
	if err := durable.WriteFile(path, c.CA(), 0o644); err != nil {
		c.log.Warn("cannot write the CA's certificate", "err", err)
	}
}
