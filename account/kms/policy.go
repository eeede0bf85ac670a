package kms

import (
	"context"
	"fmt"
	"sync"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
)

// defaultPolicy leaves all to the policies of the key's account.
const defaultPolicy = `{
  "Version": "2012-10-17",
  "Id": "key-default-1",
  "Statement": [{
    "Sid": "Enable IAM User Permissions",
    "Effect": "Allow",
    "Principal": {"AWS": "arn:aws:iam::%s:root"},
    "Action": "kms:*",
    "Resource": "*"
  }]
}`

// servicePolicy lets everybody in an account use a key through one service, and nobody change it.
const servicePolicy = `{
  "Version": "2012-10-17",
  "Id": "auto-%[2]s-1",
  "Statement": [{
    "Sid": "Allow access through the service for all principals in the account",
    "Effect": "Allow",
    "Principal": {"AWS": "*"},
    "Action": ["kms:Encrypt", "kms:Decrypt", "kms:ReEncrypt*", "kms:GenerateDataKey*", "kms:DescribeKey"],
    "Resource": "*",
    "Condition": {
      "StringEquals": {"kms:CallerAccount": "%[1]s"},
      "StringLike": {"kms:ViaService": "%[2]s.*.amazonaws.com"}
    }
  }, {
    "Sid": "Allow direct access to key metadata to the account",
    "Effect": "Allow",
    "Principal": {"AWS": "arn:aws:iam::%[1]s:root"},
    "Action": ["kms:Describe*", "kms:Get*", "kms:List*"],
    "Resource": "*"
  }]
}`

// PolicyText returns the policy of an account's key as it was put, or else the default one.
func (k *Key) PolicyText() string {
	switch {
	case k.OwnPolicy != nil:
		return k.OwnPolicy.Text
	case k.DefaultOf != "":
		return fmt.Sprintf(servicePolicy, accountOf(k.Owner), k.DefaultOf)
	}
	return fmt.Sprintf(defaultPolicy, accountOf(k.Owner))
}

// rules is a key's policy once it was compiled.
type rules struct {
	once   sync.Once
	policy *policy.Policy
	err    error
}

// Policy returns the policy of an account's key.
func (k *Key) Policy() (*policy.Policy, error) {
	k.rules.once.Do(func() {
		p := k.OwnPolicy
		if p == nil {
			p = &iam.ResourcePolicy{Text: k.PolicyText()}
		}
		k.rules.policy, k.rules.err = p.Compile(policy.OfKey)
	})
	return k.rules.policy, k.rules.err
}

// PutPolicy gives a key a policy; nil is the default one.
func (s *Service) PutPolicy(ctx context.Context, id string, p *iam.ResourcePolicy) (Key, error) {
	return s.change(ctx, id, func(e *entry) error {
		e.OwnPolicy = p
		return e.fits()
	})
}

// PermitWith is [Service.Permit] as it would answer if the key had another policy. The key need
// not exist yet.
func (k Key) PermitWith(ctx context.Context, p *iam.ResourcePolicy, u Use) error {
	k.OwnPolicy, k.rules = p, new(rules)
	return k.permit(ctx, u)
}
