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

func (s *Server) volumeContent(r *http.Request) (any, error) {
	c, v, err := s.findVolume(r)
	if err != nil {
		return nil, err
	}
	blank, err := c.Blank(r.Context(), control.Operator, v.ID, r.URL.Query().Get("host"))
	return client.VolumeContent{Blank: blank}, err
}

func (s *Server) issueVolumeCertificate(r *http.Request) (any, error) {
	var q client.VolumeCertificateRequest
	if err := readBody(r, &q); err != nil {
		return nil, err
	}
	if _, err := s.volumes(); err != nil {
		return nil, err
	}
	secured := s.block.Load().secured
	if secured == nil {
		return nil, &store.Error{Op: "issue certificate", Kind: store.KindPrecondition, Hint: "this node does not serve NBD with TLS; set nbd_tls"}
	}
	who, err := s.certificateSubject(r)
	if err != nil {
		return nil, err
	}
	c, err := secured.Authority.Issue(who, q.PublicKey, nbdauth.MaxLife)
	if err != nil {
		return nil, err
	}
	encode := func(c *x509.Certificate) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw}))
	}
	out := client.VolumeCertificate{Certificate: encode(c)}
	for _, root := range secured.Roots() {
		out.Authorities += encode(root)
	}
	return out, nil
}

// certificateSubject returns the principal that a certificate for the caller stands for. The node's
// token controls the whole cluster, so it stands for the root user of the root account.
func (s *Server) certificateSubject(r *http.Request) (*iam.Identity, error) {
	call := &r.Context().Value(recordingKey{}).(*recording).call
	if call.Who != nil {
		return call.Who, nil
	}
	if call.Caller != administrator {
		return nil, denied(errors.New("these credentials cannot get a certificate"), "use an access key or the node's token")
	}
	return s.tokenKeys.subject(r.Context())
}
