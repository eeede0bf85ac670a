// Package saml verifies the responses that SAML 2.0 identity providers make for AWS.
//
// A response has one assertion, and either of the two is signed with a key of the provider's
// metadata. What is believed is parsed from the signed bytes alone, so nothing wrapped around or
// put beside them counts. The assertion must be for AWS's audience and recipient, which is what
// providers' ready-made applications and the tools that log in to them write, and be shown within
// five minutes of its making.
//
// The package is pure. That an assertion is used once is its caller's to see to, until
// [Assertion.Deadline].
// Source: Profiles for the OASIS SAML V2.0, 4.1.4;
// https://docs.aws.amazon.com/IAM/latest/UserGuide/id_roles_providers_create_saml_assertions.html
package saml

import (
	"cmp"
	"encoding/base64"
	"encoding/xml"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// All errors of [Provider.Verify] are one of these. Their texts hold nothing of the response.
var (
	ErrInvalid = errors.New("the SAML response is not valid")
	ErrExpired = errors.New("the SAML assertion has expired; it must be redeemed within five minutes")
)

const (
	skew     = time.Minute // how far the provider's clock may be from ours
	lifetime = 5 * time.Minute

	success = "urn:oasis:names:tc:SAML:2.0:status:Success"
	bearer  = "urn:oasis:names:tc:SAML:2.0:cm:bearer"
)

var signIn = regexp.MustCompile(`^https://([a-z0-9-]+\.)?signin\.aws\.amazon\.com/(static/)?saml(/acs/\w+)?$`)

func isAudience(s string) bool {
	s = strings.TrimSpace(s)
	return s == "urn:amazon:webservices" || signIn.MatchString(s)
}

func invalid(why string) error { return fmt.Errorf("%w: %s", ErrInvalid, why) }

// Assertion is what a provider says of a subject.
type Assertion struct {
	ID          string
	Issuer      string
	Subject     string
	SubjectType string // "persistent", "transient", or the URI of another format
	Recipient   string
	Attributes  map[string][]string
	SessionEnd  time.Time // zero: the provider sets none
	Deadline    time.Time // from when it is refused; the same whenever it is verified
}

// assertion is the element.
type assertion struct {
	XMLName xml.Name  `xml:"urn:oasis:names:tc:SAML:2.0:assertion Assertion"`
	ID      string    `xml:",attr"`
	Issued  time.Time `xml:"IssueInstant,attr"`
	Issuer  string
	NameID  struct {
		Format string `xml:",attr"`
		Value  string `xml:",chardata"`
	} `xml:"Subject>NameID"`
	Confirmations []struct {
		Method string `xml:",attr"`
		Data   struct {
			period
			Recipient string `xml:",attr"`
		} `xml:"SubjectConfirmationData"`
	} `xml:"Subject>SubjectConfirmation"`
	Conditions struct {
		period
		Restrictions []struct{ Audience []string } `xml:"AudienceRestriction"`
		Unknown      []struct{}                    `xml:"Condition"`
	}
	Authn struct {
		SessionNotOnOrAfter time.Time `xml:",attr"`
	} `xml:"AuthnStatement"`
	Attributes []struct {
		Name   string   `xml:",attr"`
		Values []string `xml:"AttributeValue"`
	} `xml:"AttributeStatement>Attribute"`
}

type period struct {
	NotBefore    time.Time `xml:",attr"`
	NotOnOrAfter time.Time `xml:",attr"`
}

// Verify returns the assertion of a response in base 64, if it is good at a time.
func (p *Provider) Verify(response string, now time.Time) (*Assertion, error) {
	document, err := base64.StdEncoding.DecodeString(response)
	if err != nil {
		return nil, invalid("it is not base 64")
	}
	if err := screen(document); err != nil {
		return nil, err
	}
	var envelope struct { // which may be unsigned, and so can only refuse
		XMLName xml.Name `xml:"urn:oasis:names:tc:SAML:2.0:protocol Response"`
		Status  struct {
			Value string `xml:",attr"`
		} `xml:"Status>StatusCode"`
	}
	if xml.Unmarshal(document, &envelope) != nil || envelope.Status.Value != success {
		return nil, invalid("it is not a Response with the status Success")
	}
	signed, err := p.signedAssertion(document)
	if err != nil {
		return nil, err
	}
	var a assertion
	if xml.Unmarshal(signed, &a) != nil {
		return nil, invalid("its Assertion cannot be read")
	}
	if err := a.check(p, now); err != nil {
		return nil, err
	}
	return a.result(), nil
}

func (a *assertion) check(p *Provider, now time.Time) error {
	ours := len(a.Conditions.Restrictions) > 0
	for _, r := range a.Conditions.Restrictions {
		ours = ours && slices.ContainsFunc(r.Audience, isAudience)
	}
	switch {
	case !p.ValidUntil.IsZero() && !now.Before(p.ValidUntil):
		return invalid("the provider's metadata has expired")
	case strings.TrimSpace(a.Issuer) != p.EntityID:
		return invalid("its Issuer is not the provider's entityID")
	case a.ID == "" || strings.TrimSpace(a.NameID.Value) == "":
		return invalid("its Assertion must have an ID and a NameID")
	case !ours:
		return invalid("its Audience must be urn:amazon:webservices")
	case len(a.Conditions.Unknown) > 0:
		return invalid("it has a Condition that is not understood")
	case len(a.Confirmations) != 1 || a.Confirmations[0].Method != bearer || a.Confirmations[0].Data.NotOnOrAfter.IsZero():
		return invalid("it must have one bearer SubjectConfirmation with NotOnOrAfter")
	case !signIn.MatchString(a.Confirmations[0].Data.Recipient):
		return invalid("its Recipient must be https://signin.aws.amazon.com/saml")
	case slices.ContainsFunc([]time.Time{a.Issued, a.Conditions.NotBefore, a.Confirmations[0].Data.NotBefore}, now.Add(skew).Before):
		return invalid("it is not valid yet")
	case !now.Before(a.deadline()):
		return ErrExpired
	}
	return nil
}

func (a *assertion) deadline() time.Time {
	end := a.Issued.Add(lifetime + skew)
	for _, t := range []time.Time{a.Conditions.NotOnOrAfter, a.Confirmations[0].Data.NotOnOrAfter} {
		if !t.IsZero() && t.Add(skew).Before(end) {
			end = t.Add(skew)
		}
	}
	if t := a.Authn.SessionNotOnOrAfter; !t.IsZero() && t.Before(end) {
		return t
	}
	return end
}

func (a *assertion) result() *Assertion {
	format := cmp.Or(a.NameID.Format, "urn:oasis:names:tc:SAML:1.1:nameid-format:unspecified")
	r := &Assertion{
		ID: a.ID, Issuer: strings.TrimSpace(a.Issuer), Recipient: a.Confirmations[0].Data.Recipient,
		Subject: strings.TrimSpace(a.NameID.Value), SubjectType: strings.TrimPrefix(format, "urn:oasis:names:tc:SAML:2.0:nameid-format:"),
		Attributes: map[string][]string{}, SessionEnd: a.Authn.SessionNotOnOrAfter, Deadline: a.deadline(),
	}
	for _, attribute := range a.Attributes {
		for _, v := range attribute.Values {
			r.Attributes[attribute.Name] = append(r.Attributes[attribute.Name], strings.TrimSpace(v))
		}
	}
	return r
}
