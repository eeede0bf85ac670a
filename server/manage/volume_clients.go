package manage

import (
	"crypto/x509"
	"encoding/pem"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/blockapi/nbdauth"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/store"
)

// Content tells whether a volume is blank.
func (h *Volumes) Content(c *caller.Caller, name, host string) (*client.VolumeContent, error) {
	listing, v, err := h.describe(c, name)
	if err != nil {
		return nil, err
	}
	blank, err := listing.Blank(v, host)
	return &client.VolumeContent{Blank: blank}, err
}

// ActionCertificate opens its own route, and is never implied: a certificate stands for the caller itself.
const ActionCertificate = "ec2:CreateClientCertificate"

// IssueCertificate returns a client certificate for NBD. The node's token controls the whole cluster,
// so it stands for the root user of the root account.
func (h *Volumes) IssueCertificate(c *caller.Caller, q client.VolumeCertificateRequest) (*client.VolumeCertificate, error) {
	_, err := h.Ops.Describe(c.Unimplied(), ActionCertificate)
	if err != nil {
		return nil, err
	}
	if h.Secured == nil {
		return nil, &store.Error{Op: "issue certificate", Kind: store.KindPrecondition, Hint: "this node does not serve NBD with TLS; set nbd_tls"}
	}
	who := c.Who
	if who == nil {
		who, err = h.TokenSubject(c.Context())
	}
	if err != nil {
		return nil, err
	}
	issued, err := h.Secured.Authority.Issue(who, q.PublicKey, nbdauth.MaxLife)
	if err != nil {
		return nil, err
	}
	encode := func(c *x509.Certificate) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw}))
	}
	out := &client.VolumeCertificate{Certificate: encode(issued)}
	for _, root := range h.Secured.Roots() {
		out.Authorities += encode(root)
	}
	return out, nil
}
