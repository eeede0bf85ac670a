package sts

import (
	"context"
	"crypto/sha1"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/federation"
	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/saml"
	"github.com/cairn-storage/cairn/account/table"
	"github.com/cairn-storage/cairn/store"
)

// attribute begins the names of those that are meant for STS.
const attribute = "https://aws.amazon.com/SAML/Attributes/"

type samlInput struct {
	roleInput
	PrincipalArn  string `valid:"required,min=20,max=2048"`
	SAMLAssertion string `valid:"required,min=4,max=100000" audit:"-"`
}

type samlOutput struct {
	assumed
	Subject, SubjectType, Issuer, Audience, NameQualifier string
}

func (s *service) assumeRoleWithSAML(q *access.Request, in *samlInput) (*samlOutput, error) {
	p, a, err := s.verifyAssertion(q, in)
	if err != nil {
		return nil, err
	}
	accountID, name, _ := federation.SAML.Split(p.ARN)
	sum := sha1.Sum([]byte(a.Issuer + accountID + "/" + name)) // AWS's formula; a name, not a proof
	qualifier := base64.StdEncoding.EncodeToString(sum[:])
	q.Call.Caller = &audit.Caller{Type: "SAMLUser", PrincipalID: qualifier + ":" + a.Subject, UserName: a.Subject, IdentityProvider: qualifier}
	session, end, err := samlSession(q, in, a)
	if err != nil {
		return nil, err
	}
	session.Provider = p.ARN
	session.Keys = iam.Keys{}.Set("saml:sub", a.Subject).Set("saml:sub_type", a.SubjectType).Set("saml:namequalifier", qualifier)
	keys := maps.Clone(session.Keys).Set("saml:aud", a.Recipient).Set("saml:iss", a.Issuer).Set("saml:doc", accountID+"/"+name)
	addAttributeKeys(keys, a.Attributes)
	r, err := s.trusting(q, in.roleInput, session, keys)
	if err != nil {
		return nil, err
	}
	out, err := s.assume(q.Context(), r, session, in.roleInput, end)
	if err == nil { // last, so that a caller who asked for too long a time can ask again
		err = s.redeem(q.Context(), a, r, q.Origin.Time)
	}
	return &samlOutput{out, a.Subject, a.SubjectType, a.Issuer, a.Recipient, qualifier}, err
}

// verifyAssertion returns the provider, which is of the role's account, and what it says.
func (s *service) verifyAssertion(q *access.Request, in *samlInput) (*federation.Provider, *saml.Assertion, error) {
	accountID, name, ok := federation.SAML.Split(in.PrincipalArn)
	if ofRole, _, _, _ := iam.SplitARN(in.RoleArn); !ok || ofRole != accountID {
		return nil, nil, bad("ValidationError", "PrincipalArn is not the ARN of a SAML provider in the role's account.")
	}
	p, err := s.providers.Find(q.Context(), federation.SAML, accountID, name)
	if store.Is(err, store.KindNotFound) {
		return nil, nil, bad(invalidToken, "Specified provider doesn't exist.")
	} else if err != nil {
		return nil, nil, err
	}
	metadata, err := saml.ParseMetadata(string(p.Metadata))
	if err != nil {
		return nil, nil, err
	}
	a, err := metadata.Verify(in.SAMLAssertion, q.Origin.Time)
	return p, a, err
}

// samlSession begins the session that an assertion asks for. end is its latest; zero if the
// provider sets none.
func samlSession(q *access.Request, in *samlInput, a *saml.Assertion) (session *iam.Session, end time.Time, err error) {
	if !slices.ContainsFunc(a.Attributes[attribute+"Role"], func(pair string) bool {
		pair = strings.ReplaceAll(pair, " ", "")
		return pair == in.RoleArn+","+in.PrincipalArn || pair == in.PrincipalArn+","+in.RoleArn
	}) {
		return nil, end, denied("Not authorized to perform sts:AssumeRoleWithSAML: the attribute Role does not have this role and provider.")
	}
	end = a.SessionEnd
	for _, value := range a.Attributes[attribute+"SessionDuration"] {
		n, err := strconv.Atoi(value)
		if err != nil || n < 900 || n > 43200 {
			return nil, end, bad(invalidToken, "The attribute SessionDuration must be 900 to 43200 seconds.")
		}
		if t := q.Origin.Time.Add(seconds(&n, 0)); end.IsZero() || t.Before(end) {
			end = t
		}
	}
	tags := map[string][]string{}
	for name, values := range a.Attributes {
		if key, ok := strings.CutPrefix(name, attribute+"PrincipalTag:"); ok {
			tags[key] = values
		}
	}
	of := func(name string) []string { return a.Attributes[attribute+name] }
	session, err = vouched(of("RoleSessionName"), of("SourceIdentity"), tags, of("TransitiveTagKeys"), q.Origin.Time)
	return session, end, err
}

// forgetAfter is how long past its deadline a used assertion is remembered: more than the clocks
// of two nodes differ.
const forgetAfter = time.Hour

// redeem lets an assertion be used once for a role, in the whole cluster. One that names several
// roles is good for each, which tools that log in to them all rely on.
//
// A row's key is: u64 the deadline in seconds | SHA-256 of role, issuer and assertion's id.
func (s *service) redeem(ctx context.Context, a *saml.Assertion, r *role, now time.Time) error {
	const partition = "saml"
	at := func(t time.Time) []byte { return binary.BigEndian.AppendUint64(nil, uint64(t.Unix())) }
	if err := s.redeemed.Drop(ctx, partition, nil, at(now.Add(-forgetAfter))); err != nil {
		return err
	}
	sum := sha256.Sum256([]byte(r.ID + "\x00" + a.Issuer + "\x00" + a.ID))
	key := append(at(a.Deadline), sum[:]...)
	err := s.redeemed.Write(ctx, partition, table.Batch{If: []table.Row{{Key: key}}, Put: []table.Row{{Key: key, Value: []byte{1}}}})
	if store.Is(err, store.KindConflict) {
		return bad(invalidToken, "The SAML assertion was already used for this role. Log in again.")
	}
	return err
}
