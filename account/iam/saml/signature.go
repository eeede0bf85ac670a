package saml

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/rsa"
	"crypto/x509"
	"encoding/xml"
	"errors"
	"io"
	"strings"

	"github.com/beevik/etree"
	dsig "github.com/russellhaering/goxmldsig"
	"github.com/russellhaering/goxmldsig/etreeutils"
)

const (
	maxDepth      = 32
	maxElements   = 1000
	maxNamespaces = 32 // different prefixes; canonicalization copies them for each element
)

func strong(c *x509.Certificate) bool {
	if k, ok := c.PublicKey.(*rsa.PublicKey); ok {
		return k.N.BitLen() >= 2048 && k.N.BitLen() <= 8192
	}
	_, ok := c.PublicKey.(*ecdsa.PublicKey)
	return ok
}

// screen refuses a document that is too large a tree, that has a DTD, or in which there could be
// doubt which assertion is meant. It comes before any tree is built.
func screen(document []byte) error {
	count, prefixes := map[string]int{}, map[string]bool{}
	d := xml.NewDecoder(bytes.NewReader(document))
	for depth, elements := 0, 0; ; {
		token, err := d.Token()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return invalid("it is not XML")
		}
		switch t := token.(type) {
		case xml.Directive:
			return invalid("it has a DTD")
		case xml.EndElement:
			depth--
		case xml.StartElement:
			count[t.Name.Local]++
			for _, a := range t.Attr {
				if a.Name.Space == "xmlns" {
					prefixes[a.Name.Local] = true
				} else if a.Name.Local == "Algorithm" && strings.HasSuffix(a.Value, "sha1") && t.Name.Space == dsig.Namespace {
					return invalid("it is signed with SHA-1; have the provider use SHA-256")
				}
			}
			if depth, elements = depth+1, elements+1; depth > maxDepth || elements > maxElements || len(prefixes) > maxNamespaces {
				return invalid("it has too many elements")
			}
		}
	}
	switch {
	case count["EncryptedAssertion"] > 0:
		return invalid("encrypted assertions are not supported; configure the provider to sign them without encryption")
	case count["Assertion"] != 1 || count["Response"] != 1 || count["Signature"] > 2:
		return invalid("it must be one Response with one Assertion")
	}
	return nil
}

// signedAssertion returns the assertion of a response, made of nothing but bytes that the provider
// signed, be it with the response or alone.
func (p *Provider) signedAssertion(document []byte) ([]byte, error) {
	doc := etree.NewDocument()
	if doc.ReadFromBytes(document) != nil || doc.Root() == nil {
		return nil, invalid("it is not XML")
	}
	response, whole := doc.Root(), doc.Root().SelectElement("Signature") != nil
	var err error
	if whole {
		if response, err = p.verify(response); err != nil {
			return nil, err
		}
	}
	assertion, err := detach(response.SelectElement("Assertion"))
	if err == nil && !whole {
		assertion, err = p.verify(assertion)
	}
	if err != nil {
		return nil, err
	}
	return etree.NewDocumentWithRoot(assertion).WriteToBytes()
}

// detach returns a copy of an element that declares the namespaces it has from its parents.
func detach(e *etree.Element) (*etree.Element, error) {
	if e == nil {
		return nil, invalid("its Assertion is not a child of its Response")
	}
	context, err := etreeutils.NSBuildParentContext(e)
	if err == nil {
		e, err = etreeutils.NSDetatch(context, e)
	}
	if err != nil {
		return nil, invalid("its namespaces cannot be read")
	}
	return e, nil
}

// verify returns an element as it was signed: parsed anew from the bytes that the digest is of.
func (p *Provider) verify(e *etree.Element) (*etree.Element, error) {
	for _, c := range p.certificates {
		v := dsig.NewDefaultValidationContext(&dsig.MemoryX509CertificateStore{Roots: []*x509.Certificate{c}})
		v.Clock = dsig.NewFakeClockAt(c.NotBefore) // in metadata a certificate only carries a key; AWS ignores its dates too
		if signed, err := v.Validate(e); err == nil {
			return signed, nil
		}
	}
	return nil, invalid("it has no signature that a key in the provider's metadata verifies")
}
