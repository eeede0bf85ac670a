package saml

import (
	"crypto/x509"
	"encoding/base64"
	"encoding/xml"
	"errors"
	"fmt"
	"strings"
	"time"
)

// maxCertificates bounds the keys that a signature is tried with.
const maxCertificates = 10

// Provider is an identity provider, as its metadata describes it.
type Provider struct {
	EntityID     string
	ValidUntil   time.Time // zero: for ever
	certificates []*x509.Certificate
}

// ParseMetadata reads an EntityDescriptor. Its errors are for who wrote it.
// Source: Metadata for the OASIS SAML V2.0, 2.3.2 and 2.4.3.
func ParseMetadata(document string) (*Provider, error) {
	var m struct {
		XMLName    xml.Name  `xml:"urn:oasis:names:tc:SAML:2.0:metadata EntityDescriptor"`
		EntityID   string    `xml:"entityID,attr"`
		ValidUntil time.Time `xml:"validUntil,attr"`
		Keys       []struct {
			Use         string `xml:"use,attr"`
			Certificate string `xml:"KeyInfo>X509Data>X509Certificate"`
		} `xml:"IDPSSODescriptor>KeyDescriptor"`
	}
	if err := xml.Unmarshal([]byte(document), &m); err != nil {
		return nil, err
	}
	p := &Provider{EntityID: m.EntityID, ValidUntil: m.ValidUntil}
	for _, k := range m.Keys {
		if k.Use != "" && k.Use != "signing" {
			continue
		}
		der, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(k.Certificate), ""))
		c, cerr := x509.ParseCertificate(der)
		if err != nil || cerr != nil {
			return nil, errors.New("a signing key is not a base64-encoded X.509 certificate")
		}
		if !strong(c) {
			return nil, errors.New("a signing key is neither ECDSA nor RSA of 2048 to 8192 bits")
		}
		p.certificates = append(p.certificates, c)
	}
	if p.EntityID == "" || len(p.certificates) == 0 || len(p.certificates) > maxCertificates {
		return nil, fmt.Errorf("it must have an entityID, and an IDPSSODescriptor with 1 to %d signing keys", maxCertificates)
	}
	return p, nil
}
