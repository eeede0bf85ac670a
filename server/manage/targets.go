package manage

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/objectapi/targets"
	"github.com/cairn-storage/cairn/store"
)

// Targets has the operations on the targets of notifications and replication. AWS has no actions for them.
type Targets struct {
	IAM      *iam.Service
	Registry *targets.Registry
	Probe    targets.Probe
}

// open returns the account of a target.
func (h *Targets) open(c *caller.Caller, account string) (iam.Account, error) {
	a, err := findAccount(c, h.IAM, account)
	if err != nil {
		return a, err
	}
	return a, c.Proceed()
}

const (
	probeTime  = 30 * time.Second // bounds the test of a target
	secretTime = 3 * time.Second  // and that of a new one's secret
)

func targetOf(i targets.Info, account string) client.Target {
	return client.Target{Name: i.Name, Account: account, Kind: string(i.Kind), Address: i.Address, Secrets: append([]string{}, i.Secrets...), Created: i.Created.Std()}
}

// List returns the targets of an account, or without one of all.
func (h *Targets) List(c *caller.Caller, account string) ([]client.Target, error) {
	owner, err := listedAccount(c, h.IAM, account)
	if err != nil {
		return nil, err
	}
	names, err := accountNames(c.Context(), h.IAM)
	if err != nil {
		return nil, err
	}
	list, err := h.Registry.List(c.Context(), owner)
	return viewsOf(list, func(i *targets.Info) client.Target { return targetOf(*i, names[i.Owner]) }), err
}

// TargetRequest asks for a target.
type TargetRequest struct {
	targets.Spec
	Replace bool `json:"replace,omitempty"`
}

// Add adds or replaces a target.
func (h *Targets) Add(c *caller.Caller, account string, q TargetRequest) (*client.Target, error) {
	a, err := h.open(c, account)
	if err != nil {
		return nil, err
	}
	if err := h.checkSecret(c.Context(), q.Spec); err != nil {
		return nil, err
	}
	i, err := h.Registry.Add(c.Context(), a.CanonicalID, q.Spec, q.Replace)
	return new(targetOf(i, a.Name)), err
}

// checkSecret refuses a secret that a store says is wrong, which could replace one that works. A store
// that is away, or that does not know the key yet, says nothing about it.
func (h *Targets) checkSecret(ctx context.Context, s targets.Spec) error {
	t, err := h.Registry.Draft(s)
	if err != nil || t.Kind != targets.S3 {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, secretTime)
	defer cancel()
	err = h.Probe(ctx, t)
	if s3client.Code(err) != "SignatureDoesNotMatch" {
		return nil
	}
	return &store.Error{Op: "add target", Kind: store.KindInvalid, Resource: s.Name, Err: err, Hint: "check secret_key; nothing was changed"}
}

// Remove removes one.
func (h *Targets) Remove(c *caller.Caller, account, name string) error {
	a, err := h.open(c, account)
	if err != nil {
		return err
	}
	return h.Registry.Remove(c.Context(), a.CanonicalID, name)
}

// Test connects to one.
func (h *Targets) Test(c *caller.Caller, account, name string) error {
	a, err := h.open(c, account)
	if err != nil {
		return err
	}
	t, err := h.Registry.Open(c.Context(), a.CanonicalID, name)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(c.Context(), probeTime)
	defer cancel()
	if err := h.Probe(ctx, t); err != nil {
		// Not the cause's kind: a target that is away is no cluster that is away.
		return &store.Error{Op: "test target", Kind: store.KindPrecondition, Resource: t.Name, Err: t.Scrub(err)}
	}
	return nil
}
