package node

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/store"
)

// A restored cluster has a new CA but the old cluster key. A node that finds an unknown CA at the
// address of a peer asks for the generation there, and the key proves the reply. Restored nodes never
// call old ones: a rehearsal of a restore on other hosts must not stop the real cluster.

// generationProof is the reply of the node at an address.
func (n *Node) generationProof(era store.Era, addr string, nonce []byte) []byte {
	mac := hmac.New(sha256.New, n.id.ClusterKey)
	fmt.Fprintf(mac, "cairn generation\n%d\n%s\n%x", era, addr, sha256.Sum256(nonce))
	return mac.Sum([]byte{byte(era)})
}

// serveGeneration responds once a majority has registered this node. So one node that was restored
// by mistake does not stop the others.
func (n *Node) serveGeneration(_ context.Context, _ fabric.Peer, nonce []byte) ([]byte, error) {
	if !n.isRegistered() {
		return nil, store.Errorf(store.KindUnavailable, "read generation", "this node is starting")
	}
	return n.generationProof(store.Era(n.root.View().Cluster().Era), n.cfg.Advertise, nonce), nil
}

// checkPeerIsNotRestored fails if the node at an address runs in a later restore of this cluster.
func (n *Node) checkPeerIsNotRestored(ctx context.Context, addr string) error {
	justJoined := n.id.NewDir && !n.isRegistered() // it may not know its generation yet
	if justJoined {
		return nil
	}
	nonce := []byte(rand.Text())
	reply, err := rpc.IdentityGeneration.CallAddr(ctx, addr, n.otherCATLS(), nonce)
	if err != nil || len(reply) == 0 {
		return nil
	}
	era := store.Era(reply[0])
	if era <= n.knownEra() || !hmac.Equal(reply, n.generationProof(era, addr, nonce)) {
		return nil
	}
	return n.supersededError("the node at "+addr, era)
}

// otherCATLS connects without a certificate, and only to a server of an unknown CA. A later generation
// under the same CA is that of a recovery, which history.go deals with.
func (n *Node) otherCATLS() *tls.Config {
	config := n.opts.Credentials.AnyMemberTLS()
	verifyMember := config.VerifyConnection
	config.GetClientCertificate = nil
	config.VerifyConnection = func(s tls.ConnectionState) error {
		if _, unknown := errors.AsType[x509.UnknownAuthorityError](verifyMember(s)); !unknown {
			return errors.New("the server is not of another CA")
		}
		return nil
	}
	return config
}
