package authz

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

// Policy is the policy of a bucket.
//
// Format 2: this struct as JSON. Format 1 named only accounts, and had in the place of Bound
// "Users": what Text calls each account, by its canonical id.
type Policy struct {
	Format int
	iam.ResourcePolicy

	compiled *policy.Policy
}

const policyFormat = 2

// PolicyOf returns the policy of a bucket, nil if it has none.
func PolicyOf(b *bucket.Bucket) (*Policy, error) {
	return bucket.Setting[Policy]{Field: bucket.FieldPolicy, Parse: decodePolicy}.Of(b)
}

func decodePolicy(doc []byte) (_ *Policy, err error) {
	var p struct {
		Policy
		Users map[string][]policy.Principal
	}
	if err := json.Unmarshal(doc, &p); err != nil {
		return nil, err
	}
	switch p.Format {
	case 1:
		p.Bound = map[string]string{}
		for id, names := range p.Users {
			for _, name := range names {
				p.Bound[name.Name] = iam.AccountID(id)
			}
		}
	case policyFormat:
	default:
		return nil, fmt.Errorf("the policy is of format %d; upgrade this node", p.Format)
	}
	p.compiled, err = p.Compile(policy.OfBucket)
	return &p.Policy, err
}

// Doc returns the stored form.
func (p *Policy) Doc() ([]byte, error) { return json.Marshal(p) }

// PolicyDoc returns the stored form of a policy whose principals are bound already.
func PolicyDoc(p iam.ResourcePolicy) ([]byte, error) {
	return (&Policy{Format: policyFormat, ResourcePolicy: p}).Doc()
}

// Public reports whether the policy allows something to callers that it does not name.
func (p *Policy) Public() bool { return p.compiled.Public() }

// NewPolicy reads a policy for a bucket. What it names must exist, since a mistake in a Deny
// would else go unnoticed. Error: MalformedPolicy.
func NewPolicy(ctx context.Context, principals *iam.Service, text []byte, bucketName string) (*Policy, error) {
	bound, err := principals.NewResourcePolicy(ctx, policy.OfBucket, string(text))
	if e, ok := errors.AsType[*store.Error](err); ok && e.Reason == iam.ReasonMalformedPolicy {
		return nil, malformed("The policy is not valid: %v.", e.Err)
	} else if err != nil {
		return nil, err
	}
	p := &Policy{Format: policyFormat, ResourcePolicy: *bound}
	if p.compiled, err = p.Compile(policy.OfBucket); err != nil {
		return nil, err
	}
	for _, o := range p.compiled.Outlines() {
		if err := checkNames(o, bucketName); err != nil {
			return nil, err
		}
	}
	return p, nil
}

// CheckPolicy is the check of [NewPolicy] for a text that names no principals.
func CheckPolicy(text []byte, bucketName string) error {
	p, err := policy.ParseNew(policy.OfBucket, text)
	if err != nil {
		return err
	}
	for _, o := range p.Outlines() {
		if err := checkNames(o, bucketName); err != nil {
			return err
		}
	}
	return nil
}

func checkNames(o policy.Outline, bucketName string) error {
	for _, name := range o.Principals {
		if name.Type == policy.Federated {
			return malformed("Invalid principal in policy: instead of %.100q, name the role that its users assume.", name.Name)
		}
	}
	for _, action := range o.Actions {
		if !NamesAction(action) {
			return malformed("Policy has invalid action: %.100q.", action)
		}
	}
	for _, resource := range o.Resources {
		rest, ok := strings.CutPrefix(resource, ARNPrefix)
		if name, _, _ := strings.Cut(rest, "/"); resource != "*" && (!ok || !policy.Match(name, bucketName)) {
			return malformed("Policy has invalid resource: %.100q is neither %s nor in it.", resource, ARNPrefix+bucketName)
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
