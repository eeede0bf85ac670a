package admin

import (
	"context"
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/objectapi/targets"
	"github.com/cairn-storage/cairn/store"
)

// targetHandler serves the targets of notifications and replication.
type targetHandler struct {
	users   *iam.Service
	targets *targets.Registry
	probe   targets.Probe
}

func (h targetHandler) findAccount(r *http.Request) (iam.Account, error) {
	return accountOfQuery(r, h.users)
}

// probeTime bounds the test of a target.
const probeTime = 30 * time.Second

func targetOf(i targets.Info, account string) client.Target {
	return client.Target{Name: i.Name, Account: account, Kind: string(i.Kind), Address: i.Address, Secrets: append([]string{}, i.Secrets...), Created: i.Created.Std()}
}

func (h targetHandler) listTargets(r *http.Request) (any, error) {
	var only iam.Account
	if r.URL.Query().Get("account") != "" {
		var err error
		if only, err = accountOfQuery(r, h.users); err != nil {
			return nil, err
		}
	}
	names, err := accountNames(r.Context(), h.users)
	if err != nil {
		return nil, err
	}
	list, err := h.targets.List(r.Context(), only.CanonicalID)
	return viewsOf(list, func(i *targets.Info) client.Target { return targetOf(*i, names[i.Owner]) }), err
}

// TargetRequest asks for a target.
type TargetRequest struct {
	targets.Spec
	Replace bool `json:"replace,omitempty"`
}

func (h targetHandler) addTarget(r *http.Request, u iam.Account, body TargetRequest) (any, error) {
	i, err := h.targets.Add(r.Context(), u.CanonicalID, body.Spec, body.Replace)
	return targetOf(i, u.Name), err
}

func (h targetHandler) removeTarget(r *http.Request, u iam.Account) (any, error) {
	return OK{true}, h.targets.Remove(r.Context(), u.CanonicalID, r.PathValue("name"))
}

func (h targetHandler) testTarget(r *http.Request, u iam.Account) (any, error) {
	t, err := h.targets.Open(r.Context(), u.CanonicalID, r.PathValue("name"))
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), probeTime)
	defer cancel()
	if err := h.probe(ctx, t); err != nil {
		// Not the cause's kind: a target that is away is no cluster that is away.
		return nil, &store.Error{Op: "test target", Kind: store.KindPrecondition, Resource: t.Name, Err: t.Scrub(err)}
	}
	return OK{true}, nil
}
