package kmsapi

import (
	"strconv"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/query"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/store"
)

// policyName is that of the one policy that a key has.
const policyName = "default"

type ofPolicy struct {
	ofKey
	PolicyName string `valid:"max=128"`
}

func (in *ofPolicy) check() error {
	if in.PolicyName != "" && in.PolicyName != policyName {
		return refuse("NotFoundException", "No such policy exists: a key has only the policy %q.", policyName)
	}
	return nil
}

func bypassKey(keys iam.Keys, bypass bool) iam.Keys {
	return keys.Set("kms:BypassPolicyLockoutSafetyCheck", strconv.FormatBool(bypass))
}

// newPolicy reads a policy for a key. Unless the caller insists, it must let the caller put
// another.
func (a *api) newPolicy(q *access.Request, k kms.Key, text string, bypass bool) (*iam.ResourcePolicy, error) {
	if len(text) > policy.OfKey.MaxSize() {
		return nil, refuse("LimitExceededException", "A key policy can have at most %d bytes.", policy.OfKey.MaxSize())
	}
	p, err := a.users.NewResourcePolicy(q.Context(), policy.OfKey, text)
	if err != nil || bypass {
		return p, err
	}
	err = k.PermitWith(q.Context(), p, kms.Use{Action: "PutKeyPolicy", Keys: bypassKey(iam.Keys{}, false)})
	if store.ReasonOf(err) == kms.ReasonAccess {
		err = refuse("MalformedPolicyDocumentException", "The new key policy will not allow you to update the key policy in the future.")
	}
	return p, err
}

type putPolicyInput struct {
	ofPolicy
	Policy                         string `valid:"required"`
	BypassPolicyLockoutSafetyCheck bool
}

func (a *api) putKeyPolicy(q *access.Request, in *putPolicyInput) (*query.None, error) {
	k, err := a.key(q, in.KeyId, kms.Use{Keys: bypassKey(iam.Keys{}, in.BypassPolicyLockoutSafetyCheck)})
	if err == nil {
		err = in.check()
	}
	if err != nil {
		return nil, err
	}
	p, err := a.newPolicy(q, k, in.Policy, in.BypassPolicyLockoutSafetyCheck)
	if err == nil {
		_, err = a.keys.PutPolicy(q.Context(), k.ID, p)
	}
	return nil, err
}

type keyPolicy struct{ Policy, PolicyName string }

func (a *api) getKeyPolicy(q *access.Request, in *ofPolicy) (*keyPolicy, error) {
	k, err := a.key(q, in.KeyId, kms.Use{})
	if err != nil {
		return nil, err
	}
	return &keyPolicy{k.PolicyText(), policyName}, in.check()
}

// listOfKey is the input of a list of what a key has.
type listOfKey struct {
	ofKey
	paging
}

type policyList struct {
	PolicyNames []string
	more
}

func (a *api) listKeyPolicies(q *access.Request, in *listOfKey) (*policyList, error) {
	_, err := a.key(q, in.KeyId, kms.Use{})
	return &policyList{PolicyNames: []string{policyName}}, err
}
