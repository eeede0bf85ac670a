package policy

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

var (
	actionForm = regexp.MustCompile(`^(\*|[\w*?.-]+:[\w*?./-]+)$`)
	// issuerKey matches the keys whose namespace is a host, with a dot, a path or a port.
	issuerKey = regexp.MustCompile(`^([^:]*[./[]|[^:]*:(\d+[:/]|//))`)
)

// check rejects the parts of a statement that no request could ever match. In a Deny they would go unnoticed.
func (p *parser) check() error {
	for i, action := range p.Actions {
		matches := func(name string) bool { return matchesAction(p.actions[i:i+1], name) }
		switch {
		case !actionForm.MatchString(action):
			return fmt.Errorf("%.80q is not an action of the form service:name", action)
		case p.kind == OfTrust && !slices.ContainsFunc(trustActions, matches):
			return fmt.Errorf("%.80q is not an action of a trust policy; use %s", action, strings.Join(trustActions, ", "))
		}
	}
	for i, resource := range p.resources {
		if truncated(resource) {
			return fmt.Errorf("the resource %.80q is not an ARN of the form arn:aws:SERVICE:REGION:ACCOUNT:NAME", p.Resources[i])
		}
	}
	for _, key := range p.Keys {
		err := p.checkKey(key)
		if err != nil {
			return err
		}
	}
	return nil
}

// truncated reports whether a pattern names a service, and has too few fields to match its ARNs.
func truncated(resource pattern) bool {
	const serviceField = 2
	parts := resource.splitARN()
	if len(parts) <= serviceField || len(parts) == arnFields {
		return false
	}
	last := parts[len(parts)-1].tokens
	return resource.fixed() || len(last) > 0 && last[0].kind == literal && strings.Contains(last[0].text, "/")
}

func matchesAction(patterns []pattern, action string) bool {
	e := evaluation{steps: maxSteps}
	return e.matchAny(patterns, strings.ToLower(action))
}

// covers reports whether the statement is about an action.
func (p *parser) covers(action string) bool { return matchesAction(p.actions, action) != p.notAction }

// foreignAction reports whether an action is of an AWS service that Cairn does not have.
func foreignAction(action string) bool {
	service, _, _ := strings.Cut(strings.ToLower(action), ":")
	_, own := vocabulary[service]
	return !own && !strings.ContainsAny(service, "*?")
}

// checkKey returns why the statement cannot test a key, which is in lower case.
func (p *parser) checkKey(key string) error {
	namespace, name, _ := strings.Cut(key, ":")
	known, own := vocabulary[namespace]
	foreign := 0
	for _, action := range p.Actions {
		if !p.notAction && foreignAction(action) {
			foreign++
		}
	}
	switch {
	case foreign == len(p.Actions), amongKeys(foreignCallerKeys, key):
		return nil
	case issuerKey.MatchString(key), !own && foreign == 0:
		return p.checkClaim(key)
	case !own:
		return nil
	case namespace == "saml" && p.kind != OfTrust && !slices.Contains(sessionSAML, name):
		return fmt.Errorf("only a trust policy can test %.80q; pass the attribute as a session tag and test aws:PrincipalTag", key)
	case amongKeys(known, name):
		return nil
	}
	for listed, actions := range unsupportedKeys {
		if !isKey(listed, key) {
			continue
		}
		i := slices.IndexFunc(actions, p.covers)
		if i < 0 {
			return nil
		}
		return fmt.Errorf("the condition key %.80q is not supported for %s; remove the condition or that action", key, actions[i])
	}
	return unknownKey(key)
}

func unknownKey(key string) error {
	return fmt.Errorf("there is no condition key %.80q; check its spelling", key)
}

// checkClaim is checkKey for a key that can only be ISSUER:CLAIM.
func (p *parser) checkClaim(key string) error {
	if strings.HasPrefix(key, "https://") || strings.HasPrefix(key, "http://") {
		return fmt.Errorf("the condition key %.80q must name its issuer without the URL's scheme", key)
	}
	issuers := p.issuers()
	ofSession := slices.Contains(sessionClaims, key[strings.LastIndex(key, ":")+1:])
	switch {
	case slices.ContainsFunc(issuers, func(issuer string) bool { return strings.HasPrefix(key, issuer+":") }):
		return nil
	case len(issuers) > 0 && !p.everyone && !p.notPrincipal:
		return fmt.Errorf("the condition key %.80q is not a claim of the statement's provider; write %.80s:CLAIM", key, issuers[0])
	case ofSession:
		return nil
	case !issuerKey.MatchString(key):
		return unknownKey(key)
	case p.kind != OfTrust:
		return fmt.Errorf("only a trust policy can test %.80q; pass the claim as a session tag and test aws:PrincipalTag", key)
	}
	return nil
}

// issuers returns the names, in lower case, of the OpenID Connect providers among the principals.
func (p *parser) issuers() (all []string) {
	for _, principal := range p.principals {
		_, issuer, ok := strings.Cut(principal.Name, ":oidc-provider/")
		if ok && principal.Type == Federated && p.kind == OfTrust {
			all = append(all, strings.ToLower(issuer))
		}
	}
	return all
}

// failSafe rewrites a stored statement that tests keys which [ParseNew] rejects. Their values are unknown,
// so a Deny applies as if they matched, and an Allow does not apply.
func (p *parser) failSafe() {
	unknown := func(key string) bool { return p.checkKey(key) != nil }
	for i := range p.conditions {
		c := &p.conditions[i]
		if c.uses(unknown) {
			c.unknown, c.assumed = true, p.effect == Deny
		}
	}
	if p.notResource == (p.effect == Deny) {
		return // an unknown variable matches no resource, which is the safe side here
	}
	for _, resource := range p.resources {
		for i, t := range resource.tokens {
			if t.kind == variable && unknown(t.text) {
				resource.tokens[i] = token{kind: anyRun}
			}
		}
	}
}

// Tests reports whether a condition or a variable of the policy uses a key, which is in lower case.
func (p *Policy) Tests(key string) bool {
	for i := range p.outlines {
		if slices.Contains(p.outlines[i].Keys, key) {
			return true
		}
	}
	return false
}
