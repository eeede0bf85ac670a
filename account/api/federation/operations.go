package federation

import (
	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/query"
)

// Operations returns those of IAM's API that are about providers.
func (s *Providers) Operations() map[string]query.Operation {
	return map[string]query.Operation{
		"CreateOpenIDConnectProvider":             query.Op(s.createOIDC),
		"GetOpenIDConnectProvider":                query.Op(s.getOIDC),
		"ListOpenIDConnectProviders":              query.Op(s.listOIDC),
		"AddClientIDToOpenIDConnectProvider":      query.Op(s.addClientID),
		"RemoveClientIDFromOpenIDConnectProvider": query.Op(s.removeClientID),
		"UpdateOpenIDConnectProviderThumbprint":   query.Op(s.updateThumbprints),
		"DeleteOpenIDConnectProvider":             query.Op(s.deleteOIDC),
		"TagOpenIDConnectProvider":                query.Op(s.tagOIDC),
		"UntagOpenIDConnectProvider":              query.Op(s.untagOIDC),
		"ListOpenIDConnectProviderTags":           query.Op(s.listOIDCTags),

		"CreateSAMLProvider":   query.Op(s.createSAML),
		"GetSAMLProvider":      query.Op(s.getSAML),
		"ListSAMLProviders":    query.Op(s.listSAML),
		"UpdateSAMLProvider":   query.Op(s.updateSAML),
		"DeleteSAMLProvider":   query.Op(s.deleteSAML),
		"TagSAMLProvider":      query.Op(s.tagSAML),
		"UntagSAMLProvider":    query.Op(s.untagSAML),
		"ListSAMLProviderTags": query.Op(s.listSAMLTags),
	}
}

// list is all for who may list.
func (s *Providers) list(q *access.Request, k Kind) ([]*Provider, error) {
	if err := authorize(q, k.ARN(q.Who.AccountID(), "*"), nil); err != nil {
		return nil, err
	}
	return s.all(q, k)
}
