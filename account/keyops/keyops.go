// Package keyops is the changes of KMS keys that the KMS API and the admin API have in common. Each
// takes its caller and authorizes itself (see package caller), and leaves the work to package kms.
package keyops

import (
	"maps"
	"strconv"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/account/kms"
)

// Service has the operations. Its methods may be called concurrently.
type Service struct {
	keys   *kms.Service
	region string
}

// New returns the operations on some keys.
func New(keys *kms.Service, region string) *Service { return &Service{keys, region} }

// request returns what IAM is asked about an action on a key. keys may be nil.
func (s *Service) request(c *caller.Caller, k *kms.Key, action string, keys iam.Keys) (iam.Request, error) {
	if k.Owner == "" && c.Scope() != "" {
		return iam.Request{}, caller.OtherAccount("the key serves every account")
	}
	if c.Who == nil || k.Owner == "" { // the cluster's keys have no policy
		return iam.Request{Action: action, Resource: k.ARN(s.region), Owner: k.Owner, Keys: keys}, nil
	}
	q, err := k.Request(c.Context(), kms.Use{Action: strings.TrimPrefix(action, "kms:"), Keys: keys}, c.Who, c.Origin)
	if err != nil {
		return iam.Request{}, err
	}
	if c.Foreign(k.Owner) { // its policy can only deny
		q.Granted = policy.Silent
		q.Policy, err = k.Policy()
	} else if c.Access.Named && k.DefaultOf != "" { // its fixed policy leaves the key's management to the cluster
		q.Granted = policy.AllowAccount
	}
	return *q, err
}

// Shows reports whether a response may have what some actions on a key read.
func (s *Service) Shows(c *caller.Caller, k *kms.Key, actions ...string) bool {
	for _, action := range actions {
		q, err := s.request(c.Viewer(), k, action, nil)
		if err != nil || !c.May(q) {
			return false
		}
	}
	return true
}

// on is the whole authorization of some actions on a key.
func (s *Service) on(c *caller.Caller, k *kms.Key, keys iam.Keys, actions ...string) error {
	c.Performs(actions...)
	for _, action := range actions {
		q, err := s.request(c, k, action, keys)
		if err != nil {
			return err
		}
		if err := c.Authorize(q); err != nil {
			return err
		}
	}
	return c.Proceed()
}

// Create makes a key. keys are the request's further condition keys. policy returns the key's
// policy or nil, and is called only for a caller who is allowed. Both may be nil.
func (s *Service) Create(c *caller.Caller, spec kms.Spec, keys iam.Keys, policy func() (*iam.ResourcePolicy, error)) (kms.Key, error) {
	all := kms.KeysOfAll().RequestTags(spec.Tags)
	maps.Copy(all, keys)
	needs := []iam.Request{{Action: "kms:CreateKey", Resource: "*", Keys: all}}
	c.Performs("kms:CreateKey")
	if len(spec.Tags) > 0 {
		needs = append(needs, iam.Request{Action: "kms:TagResource", Resource: "*", Keys: all})
	}
	if spec.Alias != "" {
		c.Performs("kms:CreateAlias")
		for _, resource := range []string{"alias/" + strings.TrimPrefix(spec.Alias, "alias/"), "key/*"} {
			needs = append(needs, iam.Request{Action: "kms:CreateAlias", Resource: kms.ARN(s.region, spec.Owner, resource)})
		}
	}
	for _, q := range needs {
		q.Owner = spec.Owner
		if err := c.Authorize(q); err != nil {
			return kms.Key{}, err
		}
	}
	err := c.Proceed()
	if err == nil && policy != nil {
		spec.Policy, err = policy()
	}
	if err != nil {
		return kms.Key{}, err
	}
	return s.keys.Create(c.Context(), spec)
}

// Enable is [kms.Service.Enable].
func (s *Service) Enable(c *caller.Caller, k *kms.Key) (kms.Key, error) {
	if err := s.on(c, k, nil, "kms:EnableKey"); err != nil {
		return kms.Key{}, err
	}
	return s.keys.Enable(c.Context(), k.ID)
}

// Revive cancels the deletion of a key and enables it.
func (s *Service) Revive(c *caller.Caller, k *kms.Key) (kms.Key, error) {
	if err := s.on(c, k, nil, "kms:EnableKey", "kms:CancelKeyDeletion"); err != nil {
		return kms.Key{}, err
	}
	if _, err := s.keys.CancelDeletion(c.Context(), k.ID); err != nil {
		return kms.Key{}, err
	}
	return s.keys.Enable(c.Context(), k.ID)
}

// Disable is [kms.Service.Disable].
func (s *Service) Disable(c *caller.Caller, k *kms.Key) (kms.Key, error) {
	if err := s.on(c, k, nil, "kms:DisableKey"); err != nil {
		return kms.Key{}, err
	}
	return s.keys.Disable(c.Context(), k.ID)
}

// Rotate is [kms.Service.Rotate].
func (s *Service) Rotate(c *caller.Caller, k *kms.Key) (kms.Key, error) {
	if err := s.on(c, k, nil, "kms:RotateKeyOnDemand"); err != nil {
		return kms.Key{}, err
	}
	return s.keys.Rotate(c.Context(), k.ID)
}

// Delete schedules the deletion of a key.
func (s *Service) Delete(c *caller.Caller, k *kms.Key, days int) (kms.Key, error) {
	keys := iam.Keys{}.Set("kms:ScheduleKeyDeletionPendingWindowInDays", strconv.Itoa(days))
	if err := s.on(c, k, keys, "kms:ScheduleKeyDeletion"); err != nil {
		return kms.Key{}, err
	}
	return s.keys.Delete(c.Context(), k.ID, time.Duration(days)*24*time.Hour)
}

// ResetPolicy is the way back to a key whose policy admits nobody. An administrator needs no Allow
// in that policy, and the root user is not subject to its denials either.
func (s *Service) ResetPolicy(c *caller.Caller, k *kms.Key) (kms.Key, error) {
	const action = "kms:PutKeyPolicy"
	c.Performs(action)
	q, err := s.request(c, k, action, nil)
	if err == nil && c.Access.Named {
		err = c.RequireRoot()
		q.PolicyRules = false
	}
	if err != nil {
		return kms.Key{}, err
	}
	if c.Access.Named && c.Who.Root() {
		q.Policy = nil
	}
	if err := c.Authorize(q); err != nil {
		return kms.Key{}, err
	}
	if err := c.Proceed(); err != nil {
		return kms.Key{}, err
	}
	return s.keys.PutPolicy(c.Context(), k.ID, nil)
}
