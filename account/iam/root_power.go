package iam

import (
	"strings"

	"github.com/cairn-storage/cairn/account/iam/policy"
)

const actionCreateKey = "iam:CreateAccessKey"

// keyHolders returns the ARNs of the root user and of all users in the identity's account.
func (i *Identity) keyHolders() []string {
	return []string{RootARN(i.AccountID()), "arn:aws:iam::" + i.AccountID() + ":user/*"}
}

// BarredFromKeys returns a request for access keys of the identity's account that is explicitly
// denied, or that its type of credentials can never make. It returns nil if there is none.
func (i *Identity) BarredFromKeys(from *Origin) *Request {
	for _, arn := range i.keyHolders() {
		r := &Request{Action: actionCreateKey, Resource: arn, Owner: i.CanonicalID, Origin: from}
		v := i.Decide(r)
		if v.Decision == policy.Deny || v.By == LayerCredentials {
			return r
		}
	}
	return nil
}

// LacksForRoot returns a refused request that keeps the identity from controlling the cluster, or nil.
// The cluster's root user can make a key of anybody. So the identity must be allowed every key of its
// own account, and no denial may match a key of any other. keys may be nil.
func (i *Identity) LacksForRoot(from *Origin, keys Keys) *Request {
	for _, arn := range i.keyHolders() {
		r := &Request{Action: actionCreateKey, Resource: arn, Owner: i.CanonicalID, Every: strings.HasSuffix(arn, "*"), Origin: from, Keys: keys}
		if !i.Decide(r).Allowed() {
			return r
		}
	}
	for _, arn := range []string{"arn:aws:iam::*:root*", "arn:aws:iam::*:user/*"} {
		r := &Request{Action: actionCreateKey, Resource: arn, Every: true, Origin: from, Keys: keys}
		if i.Decide(r).Decision == policy.Deny {
			return r
		}
	}
	return nil
}
