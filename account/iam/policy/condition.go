package policy

import (
	"fmt"
	"strings"
)

// condition is one operator with one key.
type condition struct {
	operator   string // as it was written
	key        string // in lower case
	values     []value
	quantifier quantifier
	negated    bool // the request's value must match none of the values, instead of one
	ifExists   bool
	null       bool // what is compared is whether the key is absent

	// A condition of a stored policy on an unknown key always has the assumed result.
	unknown, assumed bool
}

// quantifier says how many of a key's values in the request must satisfy the operator.
type quantifier uint8

const (
	single quantifier = iota
	forAny
	forAll
)

// value is a value of the policy with its operator's comparison.
type value struct {
	matches func(e *evaluation, got string) bool
	narrow  bool     // it matches one text only, or a small network
	keys    []string // of its variables
}

func parseCondition(name, key string, texts []string, variables bool) (condition, error) {
	c := condition{operator: name, key: strings.ToLower(key)}
	base, ifExists := strings.CutSuffix(name, "IfExists")
	if rest, ok := strings.CutPrefix(base, "ForAnyValue:"); ok {
		base, c.quantifier = rest, forAny
	} else if rest, ok := strings.CutPrefix(base, "ForAllValues:"); ok {
		base, c.quantifier = rest, forAll
	}
	op, ok := operators[base]
	c.negated, c.ifExists, c.null = op.negated, ifExists, base == "Null"
	switch {
	case !ok || c.null && ifExists:
		return c, fmt.Errorf("%.80q is not a condition operator", name)
	case !validKey(key):
		return c, fmt.Errorf("%.80q is not a condition key such as aws:SourceIp", key)
	}
	for _, text := range texts {
		v, err := op.compile(text, variables)
		if err != nil {
			return c, fmt.Errorf("%s of %.80q: %w", name, key, err)
		}
		v.narrow = v.narrow && !strings.EqualFold(text, anonymous)
		c.values = append(c.values, v)
	}
	return c, nil
}

func validKey(key string) bool {
	service, name, _ := strings.Cut(key, ":")
	return service != "" && name != ""
}

func (e *evaluation) holdAll(conditions []condition) bool {
	for i := range conditions {
		if !e.holds(&conditions[i]) {
			return false
		}
	}
	return true
}

// values remembers the last key: the statements of a large policy mostly test the same.
func (e *evaluation) values(key string) []string {
	if key != e.key {
		e.key, e.got = key, e.context.Values(key)
	}
	return e.got
}

func (e *evaluation) holds(c *condition) bool {
	if c.unknown {
		return c.assumed
	}
	got := e.values(c.key)
	switch {
	case c.null && len(got) == 0:
		return e.satisfies(c, "true")
	case c.null:
		return e.satisfies(c, "false")
	case len(got) == 0 && c.ifExists:
		return true
	}
	// Without a quantifier, a negated operator wants that no value matches. So it, like
	// ForAllValues, holds for a key that is absent.
	all := c.quantifier == forAll || c.quantifier == single && c.negated
	for _, g := range got {
		if e.satisfies(c, g) != all {
			return !all
		}
	}
	return all
}

// satisfies reports whether one value of the request satisfies the operator.
func (e *evaluation) satisfies(c *condition, got string) bool {
	for i := 0; i < len(c.values) && !e.exhausted(); i++ {
		if e.spend(len(got)); c.values[i].matches(e, got) {
			return !c.negated
		}
	}
	return c.negated
}
