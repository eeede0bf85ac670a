package sts

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/federation"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/store"
)

// maxPolicies bounds the characters of a session's policy and of its policies' ARNs together.
const maxPolicies = 2048

// limits are the policies that a caller puts on its session.
type limits struct {
	Policy     *string `valid:"min=1,max=2048"`
	PolicyArns []struct {
		ARN string `query:"arn" valid:"required,min=20,max=2048"`
	} `valid:"max=10"`
}

// limit puts policies on a session in an account.
func (s *service) limit(ctx context.Context, session *iam.Session, accountID string, in limits) error {
	if in.Policy != nil {
		_, err := policy.ParseNew(policy.OfIdentity, []byte(*in.Policy))
		if err != nil {
			return bad("MalformedPolicyDocument", "%v", err)
		}
		session.Policy = *in.Policy
	}
	for _, p := range in.PolicyArns {
		if _, err := s.iam.ManagedPolicy(ctx, accountID, p.ARN); store.Is(err, store.KindNotFound) {
			return bad("MalformedPolicyDocument", "The account %s has no policy %s.", accountID, p.ARN)
		} else if err != nil {
			return err
		}
		session.PolicyARNs = append(session.PolicyARNs, p.ARN)
	}
	if utf8.RuneCountInString(session.Policy+strings.Join(session.PolicyARNs, "")) > maxPolicies {
		return bad("PackedPolicyTooLarge", "Policy and PolicyArns have more than %d characters together.", maxPolicies)
	}
	return nil
}

// labels are what a role's session is told apart by, be they the caller's words or a provider's.
type labels struct {
	RoleSessionName   string           `valid:"required,min=2,max=64" pattern:"[\\w+=,.@-]*"`
	SourceIdentity    string           `valid:"min=2,max=256" pattern:"[\\w+=,.@-]*"`
	Tags              []federation.Tag `valid:"max=50"`
	TransitiveTagKeys []string         `valid:"max=50" each:"min=1,max=128"`
}

// session begins one with the labels.
func (l labels) session(now time.Time) (*iam.Session, error) {
	tags, err := federation.TagMap(l.Tags)
	if err != nil {
		return nil, bad("InvalidParameterValue", "%v", err)
	}
	s := &iam.Session{Name: l.RoleSessionName, Issued: now, Tags: tags, SourceIdentity: l.SourceIdentity}
	for _, key := range l.TransitiveTagKeys {
		tag, ok := tagNamed(tags, key)
		if !ok {
			return nil, bad("InvalidParameterValue", "The specified transitive tag key must be included in the requested tags.")
		}
		if !slices.Contains(s.Transitive, tag) {
			s.Transitive = append(s.Transitive, tag)
		}
	}
	return s, nil
}

// vouched begins a session with labels from a provider's token, where each may be a list.
func vouched(name, source []string, tags map[string][]string, transitive []string, now time.Time) (*iam.Session, error) {
	l := labels{RoleSessionName: strings.Join(name, ""), SourceIdentity: strings.Join(source, ""), TransitiveTagKeys: transitive}
	single := len(name) == 1 && len(source) <= 1
	for _, key := range slices.Sorted(maps.Keys(tags)) {
		l.Tags = append(l.Tags, federation.Tag{Key: key, Value: new(strings.Join(tags[key], ""))})
		single = single && len(tags[key]) == 1
	}
	if !single {
		return nil, bad(invalidToken, "The session's name, its source identity and each of its tags must have one value.")
	}
	if err := access.Validate(&l); err != nil {
		return nil, err
	}
	return l.session(now)
}

// tagNamed returns the key of a tag as it is written.
func tagNamed(tags map[string]string, key string) (written string, ok bool) {
	for written := range tags {
		if strings.EqualFold(written, key) {
			return written, true
		}
	}
	return "", false
}

// mfa is a code of the caller's device.
type mfa struct {
	SerialNumber string `valid:"min=9,max=256" pattern:"[\\w+=/:,.@-]*"`
	TokenCode    string `valid:"min=6,max=6" pattern:"\\d*" audit:"-"`
}

// checkCode uses a code up, if there is one, and notes that in the session.
func (s *service) checkCode(q *access.Request, session *iam.Session, in mfa) error {
	switch {
	case in == mfa{}:
		return nil
	case in.SerialNumber == "" || in.TokenCode == "":
		return denied("MultiFactorAuthentication failed, must provide both MFA serial number and one time pass code.")
	}
	err := s.iam.CheckCode(q.Context(), q.Who, in.SerialNumber, in.TokenCode, q.Origin.Time)
	if store.Is(err, store.KindDenied) {
		return denied("MultiFactorAuthentication failed: %v", err)
	}
	session.MFA = q.Origin.Time
	return err
}

// seconds returns a duration that the caller may have left out.
func seconds(n *int, otherwise time.Duration) time.Duration {
	if n == nil {
		return otherwise
	}
	return time.Duration(*n) * time.Second
}

type credentials struct {
	AccessKeyID     string `query:"AccessKeyId"`
	SecretAccessKey string `audit:"-"`
	SessionToken    string `audit:"-"`
	Expiration      time.Time
}

// issued is what all answers with credentials have.
type issued struct {
	Credentials      credentials
	PackedPolicySize int `query:",omitempty"` // how full the token is, in percent
}

// issue seals a session that lasts for a time.
func (s *service) issue(ctx context.Context, parent *iam.Identity, session *iam.Session, lasts time.Duration) (issued, *iam.Identity, error) {
	session.Expires = session.Issued.Add(lasts).Truncate(time.Second)
	c, err := s.iam.Issue(ctx, parent, *session)
	if store.Is(err, store.KindTooLarge) {
		err = bad("PackedPolicyTooLarge", "The session's policies and tags do not fit into a token of %d bytes.", iam.MaxToken)
	}
	out := issued{Credentials: credentials{c.AccessKey, c.Secret, c.Token, session.Expires}}
	if session.Policy != "" || len(session.PolicyARNs)+len(session.Tags) > 0 {
		out.PackedPolicySize = 100 * len(c.Token) / iam.MaxToken
	}
	return out, c.Identity, err
}
