package admin

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net/http"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/nbdauth"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/store"
)

func (h volumeHandler) volumeContent(r *http.Request, v *control.Volume) (any, error) {
	blank, err := h.volumes.Blank(r.Context(), control.Operator, v.ID, r.URL.Query().Get("host"))
	return client.VolumeContent{Blank: blank}, err
}

func (h volumeHandler) issueVolumeCertificate(r *http.Request, q client.VolumeCertificateRequest) (any, error) {
	if h.secured == nil {
		return nil, &store.Error{Op: "issue certificate", Kind: store.KindPrecondition, Hint: "this node does not serve NBD with TLS; set nbd_tls"}
	}
	who, err := h.certificateSubject(r)
	if err != nil {
		return nil, err
	}
	c, err := h.secured.Authority.Issue(who, q.PublicKey, nbdauth.MaxLife)
	if err != nil {
		return nil, err
	}
	encode := func(c *x509.Certificate) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw}))
	}
	out := client.VolumeCertificate{Certificate: encode(c)}
	for _, root := range h.secured.Roots() {
		out.Authorities += encode(root)
	}
	return out, nil
}

// certificateSubject returns the principal that a certificate for the caller stands for. The node's
// token controls the whole cluster, so it stands for the root user of the root account.
func (h volumeHandler) certificateSubject(r *http.Request) (*iam.Identity, error) {
	call := &recordingOf(r).call
	if call.Who != nil {
		return call.Who, nil
	}
	if call.Caller != administrator {
		return nil, denied(errors.New("these credentials cannot get a certificate"), "use an access key or the node's token")
	}
	return h.tokenKeys.subject(r.Context())
}
