package node

import (
	"bytes"
	"context"
	"crypto/tls"
	"os"
	"path/filepath"
	"slices"

	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/node/pki"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// CAFile is the file in a node's directory with the CA certificates that the node trusts, for
// clients such as curl. The node never reads it.
const CAFile = "ca.pem"

// CA returns the certificates (PEM) of the CAs that the node trusts. The first one signs.
func (n *Node) CA() []byte {
	if c := n.opts.Credentials; c != nil {
		return c.CA()
	}
	return []byte(n.id.CACert)
}

func trustedBy(cluster *pb.ClusterRow) []byte {
	return slices.Concat(cluster.CaCert, cluster.FormerCaCert)
}

// signer unseals the CA of a cluster's row, which any member can.
func (n *Node) signer(cluster *pb.ClusterRow) (*pki.CA, error) {
	if len(cluster.CaKeySealed) == 0 || cluster.CaGeneration < n.caGeneration.Load() {
		return nil, store.Errorf(store.KindUnavailable, "sign certificate", "this node does not have the current cluster map yet")
	}
	keyPEM, err := unseal(n.clusterKey(), caLabel, cluster.CaKeySealed)
	if err != nil {
		return nil, err
	}
	return pki.LoadCA(cluster.CaCert, keyPEM)
}

// SignServer returns a certificate of the cluster's CA for a listener with the given host names and
// addresses.
func (n *Node) SignServer(hosts []string) (*tls.Certificate, error) {
	cluster := n.root.View().Cluster()
	ca, err := n.signer(cluster)
	if err != nil {
		return nil, err
	}
	return ca.SignServer(hosts, cluster.CaLinks, n.opts.Clock())
}

// RotateCA begins to replace the cluster's CA. The nodes finish that by themselves.
func (n *Node) RotateCA(ctx context.Context) error {
	if err := n.root.Sync(ctx); err != nil {
		return err
	}
	cluster := n.root.View().Cluster()
	ca, err := n.signer(cluster)
	if err != nil {
		return err
	}
	next, links, err := ca.Rotate(cluster.CaLinks, n.opts.Clock())
	if err != nil {
		return err
	}
	sealed, err := seal(n.clusterKey(), caLabel, next.KeyPEM)
	if err != nil {
		return err
	}
	return n.root.RotateCA(ctx, &pb.RotateCA{Generation: cluster.CaGeneration, Cert: next.CertPEM, KeySealed: sealed, Links: links})
}

// followCA does this node's part of a rotation: it saves the new trust and a new certificate in one
// write, starts to use them, and only then registers the generation. After a restart the view
// replays old rows, which the saved generation keeps out.
func (n *Node) followCA(ctx context.Context) error {
	cluster := n.root.View().Cluster()
	if cluster.CaGeneration > n.caGeneration.Load() {
		if err := n.adoptCA(cluster); err != nil {
			return err
		}
	}
	if !n.isRegistered() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, registerTimeout)
	defer cancel()
	if n.root.View().Node(n.id.Node).GetCaGeneration() < n.caGeneration.Load() {
		if err := n.paths.lock(ctx); err != nil {
			return err
		}
		defer n.paths.unlock()
		return n.registerDisks(ctx)
	}
	if g := n.rootServer.Raft(); g != nil && g.IsLeader() {
		return n.root.RetireCA(ctx)
	}
	return nil
}

func (n *Node) adoptCA(cluster *pb.ClusterRow) error {
	ca, err := n.signer(cluster)
	if err != nil {
		return err
	}
	next := Identity{Node: n.id.Node}
	if err := next.certify(ca, n.opts.Clock()); err != nil {
		return err
	}
	next.CACert, next.Cert = string(trustedBy(cluster)), next.Cert+string(cluster.CaLinks)
	err = n.amend(func(id *Identity) {
		id.CAGeneration, id.CACert, id.CAKey, id.Cert, id.Key = cluster.CaGeneration, next.CACert, "", next.Cert, next.Key
	})
	if err == nil {
		err = n.opts.Credentials.Set([]byte(next.CACert), []byte(next.Cert), []byte(next.Key))
	}
	if err != nil {
		return err
	}
	n.caGeneration.Store(cluster.CaGeneration)
	n.publishCA()
	n.log.Info("the cluster's CA has changed", "generation", cluster.CaGeneration, "former_trusted", len(cluster.FormerCaCert) > 0)
	return nil
}

func (n *Node) publishCA() {
	path := filepath.Join(n.cfg.Dir, CAFile)
	if have, _ := os.ReadFile(path); bytes.Equal(have, n.CA()) {
		return
	}
	if err := durable.WriteFile(path, n.CA(), 0o644); err != nil {
		n.log.Warn("cannot write the CA's certificate", "err", err)
	}
}

// AddToReport has f complete each of the node's reports with what only its services know.
func (n *Node) AddToReport(f func(*pb.ReportReply)) { n.servicesReport.Store(&f) }

func (n *Node) completeReport(r *pb.ReportReply) {
	r.CertificateExpiry = map[string]int64{}
	if end, err := pki.Expiry(n.CA()); err == nil {
		r.CertificateExpiry["ca"] = end.Unix()
	}
	if c := n.opts.Credentials; c != nil {
		r.CertificateExpiry["node"] = c.NotAfter().Unix()
	}
	if f := n.servicesReport.Load(); f != nil {
		(*f)(r)
	}
}
