package authz

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"

	"cairn/iam"
	"cairn/iam/policy"
	"cairn/objectapi/bucket"
	"cairn/objectapi/s3err"
)

// Policy is the policy of a bucket. It is stored as JSON.
//
// The users that it names are bound to their canonical ids when it is put. So it does not
// pass to a new user who is given the name of a removed one.
type Policy struct {
	Format int
	Text   string                        // as it was put
	Users  map[string][]policy.Principal // what Text calls each user, by canonical id

	compiled *policy.Policy
}

const policyFormat = 1

// PolicyOf returns the policy of a bucket, nil if it has none.
func PolicyOf(b *bucket.Bucket) (*Policy, error) {
	return bucket.Setting[Policy]{Field: bucket.FieldPolicy, Parse: decodePolicy}.Of(b)
}

func decodePolicy(doc []byte) (p *Policy, err error) {
	p = &Policy{}
	if err := json.Unmarshal(doc, p); err != nil {
		return nil, err
	}
	if p.Format != policyFormat {
		return nil, fmt.Errorf("the policy is of format %d; upgrade this node", p.Format)
	}
	p.compiled, err = policy.Parse(policy.OfBucket, []byte(p.Text))
	return p, err
}

// Doc returns the stored form.
func (p *Policy) Doc() ([]byte, error) { return json.Marshal(p) }

// Public reports whether the policy allows something to callers that it does not name.
func (p *Policy) Public() bool { return p.compiled.Public() }

// NewPolicy reads a policy for a bucket. What it names must exist, since a mistake in a Deny
// would else go unnoticed. Error: MalformedPolicy.
func NewPolicy(text []byte, bucketName string, users []iam.Account) (*Policy, error) {
	compiled, err := policy.Parse(policy.OfBucket, text)
	if err != nil {
		return nil, malformed("The policy is not valid: %v.", err)
	}
	p := &Policy{Format: policyFormat, Text: string(text), Users: map[string][]policy.Principal{}, compiled: compiled}
	ids := canonicalIDs(users)
	for _, o := range compiled.Outlines() {
		if err := checkNames(o, bucketName); err != nil {
			return nil, err
		}
		for _, name := range o.Principals {
			switch id := ids[name]; {
			case name.Type == policy.Service && strings.HasSuffix(name.Name, ".amazonaws.com"):
			case id == "":
				return nil, malformed("Invalid principal in policy: there is no %s %.100q.", name.Type, name.Name)
			case !slices.Contains(p.Users[id], name):
				p.Users[id] = append(p.Users[id], name)
			}
		}
	}
	return p, nil
}

// canonicalIDs returns whom each principal that exists names. The forms with a user's name
// are not AWS's; Ceph has the second.
func canonicalIDs(users []iam.Account) map[policy.Principal]string {
	ids := map[policy.Principal]string{}
	add := func(id string, names ...string) {
		for _, name := range names {
			ids[policy.Principal{Type: policy.AWS, Name: name}] = id
		}
	}
	for _, u := range users {
		add(u.CanonicalID, iam.RootARN(u.Name), "arn:aws:iam:::user/"+u.Name)
	}
	for _, u := range users { // last, for a name must not pass for another's number
		account := iam.AccountID(u.CanonicalID)
		add(u.CanonicalID, account, iam.RootARN(account))
		ids[policy.Principal{Type: policy.CanonicalUser, Name: u.CanonicalID}] = u.CanonicalID
	}
	return ids
}

func checkNames(o policy.Outline, bucketName string) error {
	for _, action := range o.Actions {
		pattern := strings.ToLower(action)
		if !slices.ContainsFunc(allActions(), func(known string) bool { return policy.Match(pattern, known) }) {
			return malformed("Policy has invalid action: %.100q.", action)
		}
	}
	for _, resource := range o.Resources {
		rest, ok := strings.CutPrefix(resource, arnPrefix)
		if name, _, _ := strings.Cut(rest, "/"); resource != "*" && (!ok || !policy.Match(name, bucketName)) {
			return malformed("Policy has invalid resource: %.100q is neither %s nor in it.", resource, arnPrefix+bucketName)
		}
	}
	for _, key := range o.Keys {
		if !knownKey(key) {
			return malformed("Policy has an invalid condition key: %.100q.", key)
		}
	}
	return nil
}

// allActions returns the names of all actions in lower case.
var allActions = sync.OnceValue(func() []string {
	all := slices.Clone(idleActions)
	for name, a := range actions {
		all = append(all, name, a.versioned)
	}
	for _, needed := range operations {
		all = append(all, needed...)
	}
	return slices.Compact(slices.Sorted(strings.FieldsSeq(strings.ToLower(strings.Join(all, " ")))))
})

func malformed(format string, args ...any) error {
	return s3err.Msg(s3err.MalformedPolicy, fmt.Sprintf(format, args...))
}
