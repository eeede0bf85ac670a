package admin

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net/http"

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
	who, secured := r.Context().Value(recordingKey{}).(*recording).call.Who, s.block.Load().secured
	switch {
	case secured == nil:
		return nil, &store.Error{Op: "issue certificate", Kind: store.KindPrecondition, Hint: "this node does not serve NBD with TLS; set nbd_tls"}
	case who == nil:
		return nil, denied(errors.New("a certificate stands for an access key, and the request has none"), "sign it with an access key instead of a token")
	}
	if err := s.authorize(who, r, actionCertificate); err != nil {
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
