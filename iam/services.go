package iam

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
)

// AccountID returns the 12 digits by which AWS's APIs name the account of a canonical
// id. Every user is the root of an account of its own.
//
// Policies hold these numbers, so the derivation must never change.
func AccountID(canonicalID string) string {
	sum := sha256.Sum256([]byte(canonicalID))
	return fmt.Sprintf("%012d", binary.BigEndian.Uint64(sum[:])%1_000_000_000_000)
}

// RootARN returns the ARN of an account's root.
func RootARN(accountID string) string { return "arn:aws:iam::" + accountID + ":root" }

// AccountID returns the number of the identity's account; "" for a service.
func (i *Identity) AccountID() string {
	if i.Service != nil {
		return ""
	}
	return AccountID(i.CanonicalID)
}

// The principals of the services that write to buckets.
const (
	LoggingService = "logging.s3.amazonaws.com" // delivers access logs
	S3Service      = "s3.amazonaws.com"         // delivers inventories
)

// ServiceCall says which of the cluster's own services acts, and on behalf of what.
// Policies test the latter so that one user cannot turn a service against another.
// Source: https://docs.aws.amazon.com/IAM/latest/UserGuide/confused-deputy.html
type ServiceCall struct {
	Principal   string // such as [LoggingService]
	SourceARN   string // the resource that it works for: aws:SourceArn
	SourceOwner string // the canonical id of that resource's owner; aws:SourceAccount is its account
}

// Identity returns the service as a caller. It has no canonical id and no key: nothing
// that comes over the network can be it.
func (c ServiceCall) Identity() *Identity { return &Identity{DisplayName: c.Principal, Service: &c} }
