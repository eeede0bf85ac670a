package pki

import (
	"crypto"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"

	"github.com/cairn-storage/cairn/internal/catrust"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/placement"
)

// renewalText is what a node signs to ask for a certificate of a new key.
func renewalText(public []byte) []byte { return append([]byte("cairn renewal v1\n"), public...) }

// SignRenewal proves that the holder of the present certificate asks for one of a new public key.
// It returns that certificate with its chain (PEM), and a signature by its key.
func (c *Credentials) SignRenewal(public []byte) (chainPEM, signature []byte, err error) {
	pair := c.state.Load().pair
	for _, der := range pair.Certificate {
		chainPEM = append(chainPEM, encodeCert(der)...)
	}
	digest := sha256.Sum256(renewalText(public))
	signature, err = pair.PrivateKey.(crypto.Signer).Sign(rand.Reader, digest[:], crypto.SHA256)
	return chainPEM, signature, err
}

// VerifyRenewal checks the result of [Credentials.SignRenewal] as a connection would, except for
// the dates. It returns the node that has signed.
func (c *Credentials) VerifyRenewal(public, chainPEM, signature []byte) (node placement.NodeID, err error) {
	var chain []*x509.Certificate
	for block, rest := pem.Decode(chainPEM); block != nil && len(chain) <= 2*maxLinks+1; block, rest = pem.Decode(rest) {
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return 0, err
		}
		chain = append(chain, cert)
	}
	if len(chain) == 0 {
		return 0, errors.New("there is no certificate")
	}
	if _, err := fmt.Sscanf(chain[0].Subject.CommonName, "cairn node %d", &node); err != nil {
		return 0, errors.New("the certificate is not that of a node")
	}
	err = catrust.VerifyChain(chain, x509.VerifyOptions{
		Roots: c.state.Load().pool, DNSName: fabric.NodeName(node), CurrentTime: chain[0].NotBefore,
		KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	})
	if err != nil {
		return 0, err
	}
	return node, chain[0].CheckSignature(x509.ECDSAWithSHA256, renewalText(public), signature)
}
