package policy

import (
	"errors"
	"fmt"
	"strings"
)

// Kind is what a policy is attached to.
type Kind uint8

// The kinds.
const (
	OfBucket     Kind = iota // statements name principals and resources
	OfIdentity               // of a user, group, role or session: they name no principal
	OfTrust                  // who may assume a role: they name no resource
	OfKey                    // they name principals and resources
	OfFilesystem             // they name principals, and may name resources
)

// MaxSize returns the size of the largest policy of the kind, in bytes.
func (k Kind) MaxSize() int {
	if k == OfKey || k == OfIdentity {
		return 32 << 10
	}
	return 20 << 10
}

// The versions of the language. The first, which is the default, has no variables.
const (
	version2008 = "2008-10-17"
	version2012 = "2012-10-17"
)

// Parse compiles a policy by the grammar alone. Its errors are for the policy's author.
func Parse(kind Kind, doc []byte) (*Policy, error) {
	return parse(kind, doc, func(*parser) error { return nil })
}

// ParseNew is [Parse] for a policy that is to be stored. It also rejects what no request could match,
// such as a condition key that Cairn never sets.
func ParseNew(kind Kind, doc []byte) (*Policy, error) { return parse(kind, doc, (*parser).check) }

// ParseStored is [Parse] for a stored policy, which an earlier release may have checked less. A condition
// on a key that [ParseNew] rejects holds in a Deny and fails in an Allow.
func ParseStored(kind Kind, doc []byte) (*Policy, error) {
	return parse(kind, doc, func(s *parser) error {
		s.failSafe()
		return nil
	})
}

// parse compiles a policy, and calls finish for each statement.
func parse(kind Kind, doc []byte, finish func(*parser) error) (*Policy, error) {
	if len(doc) > kind.MaxSize() {
		return nil, fmt.Errorf("the policy has %d bytes; at most %d are allowed", len(doc), kind.MaxSize())
	}
	root, err := decode(doc)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(root.only("Version", "Id", "Statement"), optionalText(root, "Id"), optionalText(root, "Version")); err != nil {
		return nil, err
	}
	version, given := root.get("Version")
	if given && version != version2008 && version != version2012 {
		return nil, errors.New("the Version must be " + version2012 + " or " + version2008)
	}
	statements, ok := root.get("Statement")
	if !ok || len(oneOrMany(statements)) == 0 {
		return nil, errors.New("the policy has no Statement")
	}
	p := &Policy{}
	for i, v := range oneOrMany(statements) {
		s := parser{kind: kind, variables: version == version2012}
		err := s.parse(v)
		if err == nil {
			err = finish(&s)
		}
		if err != nil {
			return nil, fmt.Errorf("statement %d: %w", i+1, err)
		}
		s.Effect, s.Public = s.effect, kind != OfIdentity && s.public()
		s.NotPrincipal, s.NotAction, s.NotResource = s.notPrincipal, s.notAction, s.notResource && s.Resources != nil
		p.public = p.public || s.Public
		p.statements, p.outlines = append(p.statements, s.statement), append(p.outlines, s.Outline)
	}
	return p, nil
}

func optionalText(o object, name string) error {
	if v, given := o.get(name); given {
		if _, ok := v.(string); !ok {
			return fmt.Errorf("the %s must be a string", name)
		}
	}
	return nil
}

// parser compiles one statement.
type parser struct {
	statement
	Outline
	kind      Kind
	variables bool
}

func (p *parser) parse(v any) error {
	o, ok := v.(object)
	if !ok {
		return errors.New("it must be an object")
	}
	err := o.only("Sid", "Effect", "Principal", "NotPrincipal", "Action", "NotAction", "Resource", "NotResource", "Condition")
	if err := errors.Join(err, optionalText(o, "Sid")); err != nil {
		return err
	}
	if sid, given := o.get("Sid"); given {
		p.Sid = sid.(string)
	}
	for _, step := range []func(object) error{p.parseEffect, p.parsePrincipals, p.parseActions, p.parseResources, p.parseConditions} {
		if err := step(o); err != nil {
			return err
		}
	}
	return nil
}

// either returns the element of that name, or the one with Not before it.
func either(o object, name string) (v any, not bool, err error) {
	v, plain := o.get(name)
	other, not := o.get("Not" + name)
	if plain == not {
		return nil, false, fmt.Errorf("it must have either %s or Not%[1]s", name)
	}
	if not {
		v = other
	}
	return v, not, nil
}

// without refuses the element of that name, and the one with Not before it.
func without(o object, name, where string) error {
	for _, element := range []string{name, "Not" + name} {
		if _, given := o.get(element); given {
			return fmt.Errorf("%s has no %s", where, element)
		}
	}
	return nil
}

func (p *parser) parseEffect(o object) error {
	v, _ := o.get("Effect")
	switch effect, _ := v.(string); effect {
	case "Allow":
		p.effect = Allow
	case "Deny":
		p.effect = Deny
	default:
		return errors.New("the Effect must be Allow or Deny")
	}
	return nil
}

func (p *parser) parsePrincipals(o object) error {
	if p.kind == OfIdentity {
		p.everyone = true
		return without(o, "Principal", "the policy of an identity")
	}
	v, not, err := either(o, "Principal")
	if err != nil {
		return err
	}
	if p.notPrincipal = not; not && p.effect == Allow {
		return errors.New("NotPrincipal with Allow would grant access to everyone else; use it with Deny")
	}
	if s, _ := v.(string); s == "*" {
		p.everyone, p.Everyone = true, true
		return nil
	}
	types, _ := v.(object)
	if len(types) == 0 || types.only(AWS, CanonicalUser, Service, Federated) != nil {
		return errors.New(`a principal is "*" or an object with AWS, CanonicalUser, Service or Federated`)
	}
	for _, t := range types {
		names, err := texts(t.name, t.value, false)
		if err != nil {
			return err
		}
		for _, name := range names {
			switch {
			case name == "*" && t.name == AWS:
				p.everyone = true
			case name == "" || strings.ContainsAny(name, "*?"):
				return fmt.Errorf("the principal %.80q must be a name without wildcards", name)
			default:
				p.principals = append(p.principals, Principal{t.name, name})
			}
		}
	}
	p.Principals, p.Everyone = p.principals, p.everyone
	return nil
}

func (p *parser) parseActions(o object) (err error) {
	if p.Actions, p.notAction, err = eitherTexts(o, "Action"); err != nil {
		return err
	}
	for _, action := range p.Actions {
		if action != "*" && !validKey(action) {
			return fmt.Errorf("%.80q is not an action of the form service:name", action)
		}
		compiled, _ := compile(strings.ToLower(action), syntax{wildcards: true}) // only variables can be wrong
		p.actions = append(p.actions, compiled)
	}
	return nil
}

func (p *parser) parseResources(o object) (err error) {
	if err := without(o, "Resource", "a trust policy"); p.kind == OfTrust || p.kind == OfFilesystem && err == nil {
		p.notResource = true // none is left out
		return err
	}
	if p.Resources, p.notResource, err = eitherTexts(o, "Resource"); err != nil {
		return err
	}
	for _, resource := range p.Resources {
		if resource != "*" && !strings.HasPrefix(resource, "arn:") {
			return fmt.Errorf("the resource %.80q is not an ARN", resource)
		}
		compiled, err := compile(resource, syntax{wildcards: true, variables: p.variables})
		if err != nil {
			return err
		}
		p.resources, p.Keys = append(p.resources, compiled), append(p.Keys, compiled.keys()...)
	}
	return nil
}

func eitherTexts(o object, name string) (all []string, not bool, err error) {
	v, not, err := either(o, name)
	if err == nil {
		all, err = texts(name, v, false)
	}
	return all, not, err
}

func (p *parser) parseConditions(o object) error {
	v, given := o.get("Condition")
	blocks, ok := v.(object)
	if given && !ok {
		return errors.New("the Condition must be an object")
	}
	for _, block := range blocks {
		keys, _ := block.value.(object)
		if len(keys) == 0 {
			return fmt.Errorf("the operator %.80q must have an object with keys", block.name)
		}
		for _, key := range keys {
			values, err := texts(key.name, key.value, true)
			if err != nil {
				return err
			}
			c, err := parseCondition(block.name, key.name, values, p.variables)
			if err != nil {
				return err
			}
			p.conditions, p.Keys = append(p.conditions, c), append(p.Keys, c.key)
			p.Conditions = append(p.Conditions, Condition{block.name, key.name, values})
			for _, v := range c.values {
				p.Keys = append(p.Keys, v.keys...)
			}
		}
	}
	return nil
}
