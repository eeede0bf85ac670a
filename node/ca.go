package node

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/internal/version"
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
	return ca.SignServer(hosts, cluster.CaLinks, n.opts.Clock(), n.systemTime())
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
		return cmp.Or(n.root.RetireCA(ctx), n.renewCA(ctx, cluster))
	}
	return nil
}

// plausibleYear is one that has begun. A host that has lost its time starts long before it.
const plausibleYear = 2025

// renewCA replaces a CA that is outside its dates by both the cluster time and the system clock, as
// one is that was made under a wrong clock. Nodes ignore those dates, but clients such as curl do not.
func (n *Node) renewCA(ctx context.Context, cluster *pb.ClusterRow) error {
	start, end, err := pki.Dates(cluster.CaCert)
	if err != nil || len(cluster.FormerCaCert) > 0 || n.ClusterVersion() < version.V3 {
		return err
	}
	for _, now := range []time.Time{n.opts.Clock(), n.systemTime()} {
		if now.Year() < plausibleYear || now.After(start) && now.Before(end) {
			return nil
		}
	}
	n.log.Warn("the cluster's CA is not valid now, and is rotated", "valid_from", start, "valid_until", end)
	return n.RotateCA(ctx)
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
// Call it from one goroutine. Each function runs after those that were added before.
func (n *Node) AddToReport(f func(*pb.ReportReply)) {
	all := f
	if earlier := n.servicesReport.Load(); earlier != nil {
		all = func(r *pb.ReportReply) {
			(*earlier)(r)
			f(r)
		}
	}
	n.servicesReport.Store(&all)
}

func (n *Node) completeReport(r *pb.ReportReply) {
	r.CertificateStart, r.CertificateExpiry = map[string]int64{}, map[string]int64{}
	if start, end, err := pki.Dates(n.CA()); err == nil {
		r.CertificateStart["ca"], r.CertificateExpiry["ca"] = start.Unix(), end.Unix()
	}
	if c := n.opts.Credentials; c != nil {
		r.CertificateStart["node"], r.CertificateExpiry["node"] = c.NotBefore().Unix(), c.NotAfter().Unix()
	}
	if f := n.servicesReport.Load(); f != nil {
		(*f)(r)
	}
}
