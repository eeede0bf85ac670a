package federation

import (
	"time"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/query"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/saml"
)

// maxMetadata is in bytes. Every node has all of it in memory.
const maxMetadata = 128 << 10

type samlARN struct {
	SAMLProviderArn string `valid:"required,min=20,max=2048"`
}

type metadataInput struct {
	SAMLMetadataDocument    string `valid:"required"`
	AssertionEncryptionMode string `valid:"enum=Required|Allowed"`
	AddPrivateKey           string `audit:"-"`
}

func (p *Provider) setMetadata(in metadataInput) error {
	if in.AssertionEncryptionMode == "Required" || in.AddPrivateKey != "" {
		return invalid("Cairn does not support encrypted assertions.")
	}
	if len(in.SAMLMetadataDocument) > maxMetadata {
		return tooMany("bytes of metadata", maxMetadata)
	}
	m, err := saml.ParseMetadata(in.SAMLMetadataDocument)
	if err != nil {
		return invalid("Could not parse metadata: %.200v.", err)
	}
	p.Metadata, p.ValidUntil = []byte(in.SAMLMetadataDocument), m.ValidUntil
	return nil
}

type createSAMLInput struct {
	metadataInput
	Name string `valid:"required,max=128" pattern:"[\\w._-]+"`
	Tags []Tag  `valid:"max=50"`
}

type createSAMLOutput struct {
	samlARN
	Tags []Tag `query:",omitempty"`
}

func (s *Providers) createSAML(q *access.Request, in *createSAMLInput) (*createSAMLOutput, error) {
	p := &Provider{}
	if err := p.setMetadata(in.metadataInput); err != nil {
		return nil, err
	}
	if err := s.create(q, SAML, in.Name, p, in.Tags); err != nil {
		return nil, err
	}
	return &createSAMLOutput{samlARN{p.ARN}, p.tagList()}, nil
}

type getSAMLOutput struct {
	SAMLMetadataDocument   string
	CreateDate, ValidUntil time.Time
	Tags                   []Tag
}

func (s *Providers) getSAML(q *access.Request, in *samlARN) (*getSAMLOutput, error) {
	_, p, err := s.read(q, SAML, in.SAMLProviderArn, iam.Keys{})
	if err != nil {
		return nil, err
	}
	return &getSAMLOutput{string(p.Metadata), p.Created, p.ValidUntil, p.tagList()}, nil
}

type listSAMLOutput struct{ SAMLProviderList []listed }

func (s *Providers) listSAML(q *access.Request, _ *query.None) (*listSAMLOutput, error) {
	all, err := s.list(q, SAML)
	out := &listSAMLOutput{}
	for _, p := range all {
		out.SAMLProviderList = append(out.SAMLProviderList, listed{p.ARN, p.ValidUntil, p.Created})
	}
	return out, err
}

func (s *Providers) updateSAML(q *access.Request, in *struct {
	samlARN
	metadataInput
}) (*samlARN, error) {
	return &in.samlARN, s.update(q, SAML, in.SAMLProviderArn, iam.Keys{}, func(p *Provider) error { return p.setMetadata(in.metadataInput) })
}

func (s *Providers) deleteSAML(q *access.Request, in *samlARN) (*query.None, error) {
	return nil, s.remove(q, SAML, in.SAMLProviderArn)
}

func (s *Providers) tagSAML(q *access.Request, in *struct {
	samlARN
	tagsToAdd
}) (*query.None, error) {
	return nil, s.tag(q, SAML, in.SAMLProviderArn, in.tagsToAdd)
}

func (s *Providers) untagSAML(q *access.Request, in *struct {
	samlARN
	tagsToRemove
}) (*query.None, error) {
	return nil, s.untag(q, SAML, in.SAMLProviderArn, in.tagsToRemove)
}

func (s *Providers) listSAMLTags(q *access.Request, in *struct {
	samlARN
	page
}) (*tagPage, error) {
	return s.listTags(q, SAML, in.SAMLProviderArn, in.page)
}
