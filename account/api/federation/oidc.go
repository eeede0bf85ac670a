package federation

import (
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/query"
	"github.com/cairn-storage/cairn/account/iam"
)

const maxClientIDs = 100

type oidcARN struct {
	OpenIDConnectProviderArn string `valid:"required,min=20,max=2048"`
}

type createOIDCInput struct {
	URL            string   `query:"Url" valid:"required,max=230"` // the name of its row has 255 bytes
	ClientIDList   []string `valid:"max=100" each:"min=1,max=255"`
	ThumbprintList []string `valid:"max=5" each:"min=40,max=40"`
	Tags           []Tag    `valid:"max=50"`
}

type createOIDCOutput struct {
	oidcARN
	Tags []Tag `query:",omitempty"`
}

func (s *Providers) createOIDC(q *access.Request, in *createOIDCInput) (*createOIDCOutput, error) {
	scheme, name, _ := strings.Cut(in.URL, "://")
	odd := func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`?#*\`, r) }
	if u, err := url.Parse(in.URL); err != nil || scheme != "https" && scheme != "http" || u.Hostname() == "" || u.User != nil || strings.ContainsFunc(name, odd) {
		return nil, invalid("The URL of a provider must begin with https:// or http:// and have a host, and neither user, query nor fragment.")
	}
	p := &Provider{Thumbprints: in.ThumbprintList, PlainHTTP: scheme == "http"}
	for _, id := range in.ClientIDList {
		p.addClientID(id)
	}
	if err := s.create(q, OIDC, name, p, in.Tags); err != nil {
		return nil, err
	}
	return &createOIDCOutput{oidcARN{p.ARN}, p.tagList()}, nil
}

// Issuer returns the URL of a provider of OIDC, as its tokens must have it.
func (p *Provider) Issuer() string {
	_, name, _ := OIDC.Split(p.ARN)
	if p.PlainHTTP {
		return "http://" + name
	}
	return "https://" + name
}

func (p *Provider) addClientID(id string) {
	if !slices.Contains(p.ClientIDs, id) {
		p.ClientIDs = append(p.ClientIDs, id)
	}
}

type getOIDCOutput struct {
	URL            string `query:"Url"`
	ClientIDList   []string
	ThumbprintList []string
	CreateDate     time.Time
	Tags           []Tag
}

func (s *Providers) getOIDC(q *access.Request, in *oidcARN) (*getOIDCOutput, error) {
	_, p, err := s.read(q, OIDC, in.OpenIDConnectProviderArn, iam.Keys{})
	if err != nil {
		return nil, err
	}
	return &getOIDCOutput{strings.TrimPrefix(p.Issuer(), "https://"), p.ClientIDs, p.Thumbprints, p.Created, p.tagList()}, nil
}

type listed struct {
	Arn                    string
	ValidUntil, CreateDate time.Time
}

type listOIDCOutput struct{ OpenIDConnectProviderList []listed }

func (s *Providers) listOIDC(q *access.Request, _ *query.None) (*listOIDCOutput, error) {
	all, err := s.list(q, OIDC)
	out := &listOIDCOutput{}
	for _, p := range all {
		out.OpenIDConnectProviderList = append(out.OpenIDConnectProviderList, listed{Arn: p.ARN})
	}
	return out, err
}

type clientIDInput struct {
	oidcARN
	ClientID string `valid:"required,max=255"`
}

func (s *Providers) addClientID(q *access.Request, in *clientIDInput) (*query.None, error) {
	return nil, s.update(q, OIDC, in.OpenIDConnectProviderArn, iam.Keys{}, func(p *Provider) error {
		if p.addClientID(in.ClientID); len(p.ClientIDs) > maxClientIDs {
			return tooMany("client ids of a provider", maxClientIDs)
		}
		return nil
	})
}

func (s *Providers) removeClientID(q *access.Request, in *clientIDInput) (*query.None, error) {
	return nil, s.update(q, OIDC, in.OpenIDConnectProviderArn, iam.Keys{}, func(p *Provider) error {
		p.ClientIDs = slices.DeleteFunc(p.ClientIDs, func(id string) bool { return id == in.ClientID })
		return nil
	})
}

type thumbprintsInput struct {
	oidcARN
	ThumbprintList []string `valid:"required,max=5" each:"min=40,max=40"`
}

func (s *Providers) updateThumbprints(q *access.Request, in *thumbprintsInput) (*query.None, error) {
	return nil, s.update(q, OIDC, in.OpenIDConnectProviderArn, iam.Keys{}, func(p *Provider) error {
		p.Thumbprints = in.ThumbprintList
		return nil
	})
}

func (s *Providers) deleteOIDC(q *access.Request, in *oidcARN) (*query.None, error) {
	return nil, s.remove(q, OIDC, in.OpenIDConnectProviderArn)
}

func (s *Providers) tagOIDC(q *access.Request, in *struct {
	oidcARN
	tagsToAdd
}) (*query.None, error) {
	return nil, s.tag(q, OIDC, in.OpenIDConnectProviderArn, in.tagsToAdd)
}

func (s *Providers) untagOIDC(q *access.Request, in *struct {
	oidcARN
	tagsToRemove
}) (*query.None, error) {
	return nil, s.untag(q, OIDC, in.OpenIDConnectProviderArn, in.tagsToRemove)
}

func (s *Providers) listOIDCTags(q *access.Request, in *struct {
	oidcARN
	page
}) (*tagPage, error) {
	return s.listTags(q, OIDC, in.OpenIDConnectProviderArn, in.page)
}
