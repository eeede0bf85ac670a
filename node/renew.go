package node

import (
	"context"
	"time"

	"golang.org/x/time/rate"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/pki"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// How often a node looks whether its certificate is to be renewed, and how long it waits
// after a failure while the certificate is still valid.
const (
	renewInterval = time.Second
	renewPause    = time.Minute
)

// renewCertificates replaces the node's certificate whenever that is due; see [pki.Credentials.Due].
func (c *certificates) renewCertificates(ctx context.Context) {
	rpc.IdentityRenewLapsed.HandleOpen(c.opts.Fabric, c.serveLapsedRenewal)
	creds, failures := c.opts.Credentials, rate.Sometimes{Interval: renewPause}
	var next time.Time
	for ; ctx.Err() == nil; retry.Sleep(ctx, renewInterval) {
		err := c.followCA(ctx)
		c.track("ca-rotation").Note(err)
		if err != nil && ctx.Err() == nil {
			c.log.Warn("cannot follow the rotation of the CA yet", "err", err)
		}
		now := c.opts.Clock()
		if !creds.Lapsed(now) && !creds.Due(now) {
			c.track("certificate-renewal").Done()
		}
		if !creds.Lapsed(now) && (!creds.Due(now) || time.Now().Before(next)) {
			continue
		}
		err = c.renew(ctx)
		c.track("certificate-renewal").Note(err)
		if err != nil && ctx.Err() == nil {
			next = time.Now().Add(renewPause)
			failures.Do(func() {
				c.log.Error("the node's certificate was not renewed yet; check the clocks and start the other nodes",
					"valid_from", creds.NotBefore(), "expires", creds.NotAfter(), "err", err)
			})
		}
	}
}

// renew makes a key pair and signs it. A node that has no cluster map, and so no key of the CA,
// asks another. A crash before the result is written leaves the old certificate, to be renewed again.
func (c *certificates) renew(ctx context.Context) error {
	key, keyPEM, err := pki.NewKey()
	if err != nil {
		return err
	}
	public, err := pki.PublicKey(key)
	if err != nil {
		return err
	}
	cert, err := c.sign(c.root.View().Cluster(), c.id.Node, public)
	if store.Is(err, store.KindUnavailable) && c.opts.Credentials.Lapsed(c.opts.Clock()) {
		cert, err = c.askLapsedRenewal(ctx, public)
	}
	if err != nil {
		return err
	}
	if err := c.opts.Credentials.Replace(cert, keyPEM); err != nil {
		return err
	}
	err = c.stored.amend(func(id *Identity) { id.Cert, id.Key = string(cert), string(keyPEM) })
	if err != nil {
		return err
	}
	c.log.Info("the node's certificate was renewed", "expires", c.opts.Credentials.NotAfter())
	return nil
}

// systemTime returns the time by which the node's connections check certificates. It differs from
// the cluster time if the clock is wrong, or if it was corrected while the node was cut off.
func (c *certificates) systemTime() time.Time {
	if creds := c.opts.Credentials; creds != nil {
		return creds.Now()
	}
	return time.Now()
}

// Credentials returns what clients know this node by. Nodes of one process have no
// connections that need any, so these are made anew then. It may be called once the node
// is ready.
func (c *certificates) Credentials() (*pki.Credentials, error) {
	if c.opts.Credentials != nil {
		return c.opts.Credentials, nil
	}
	key, keyPEM, err := pki.NewKey()
	if err != nil {
		return nil, err
	}
	public, err := pki.PublicKey(key)
	if err != nil {
		return nil, err
	}
	cert, err := c.sign(c.root.View().Cluster(), c.id.Node, public)
	if err != nil {
		return nil, err
	}
	return pki.NewCredentials([]byte(c.id.CACert), cert, keyPEM, c.opts.Clock)
}

func (c *certificates) renewalFor(node placement.NodeID, public []byte) (*pb.RenewReply, error) {
	if c.root.View().Node(node) == nil {
		return nil, store.Errorf(store.KindDenied, "renew certificate", "node %d is not in the map", node)
	}
	cert, err := c.sign(c.root.View().Cluster(), node, public)
	if err != nil {
		return nil, err
	}
	return &pb.RenewReply{NodeCert: cert}, nil
}

// sign makes a node's certificate with the CA's key, which any member can unseal.
func (c *certificates) sign(cluster *pb.ClusterRow, id placement.NodeID, public []byte) ([]byte, error) {
	ca, err := c.signer(cluster)
	if err != nil {
		return nil, err
	}
	cert, err := ca.SignNode(id, public, c.opts.Clock(), c.systemTime())
	if err != nil {
		return nil, store.Errorf(store.KindInvalid, "sign certificate", "%w", err)
	}
	return append(cert, cluster.CaLinks...), nil
}
