package policy

import "slices"

// Public reports whether the policy allows something to callers that it does not name:
// whether a statement allows to "*" without a condition that holds only for fixed
// accounts, sources or small networks. What other statements deny does not count.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/access-control-block-public-access.html#access-control-block-public-access-policy-status
func (p *Policy) Public() bool { return p.public }

func (s *statement) public() bool {
	return s.effect == Allow && s.everyone && !slices.ContainsFunc(s.conditions, condition.confines)
}

// confiningKeys say who calls or from where, and a caller cannot choose them.
var confiningKeys = []string{
	"aws:principalaccount", "aws:principalarn", "aws:principalorgid", "aws:userid",
	"aws:sourceaccount", "aws:sourcearn", "aws:sourceip", "aws:sourceowner", "aws:sourcevpc", "aws:sourcevpce",
}

// anonymous is the account of all who have not signed their request.
const anonymous = "anonymous"

// confines reports whether the condition keeps the public out. One that holds without its
// key does not.
func (c condition) confines() bool {
	return slices.Contains(confiningKeys, c.key) && !c.negated && !c.ifExists && c.quantifier != forAll &&
		!slices.ContainsFunc(c.values, func(v value) bool { return !v.narrow })
}
