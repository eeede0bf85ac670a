package admin

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/objectapi/targets"
	"github.com/cairn-storage/cairn/store"
)

// probeTime bounds the test of a target.
const probeTime = 30 * time.Second

func targetOf(i targets.Info, account string) client.Target {
	return client.Target{Name: i.Name, Account: account, Kind: string(i.Kind), Address: i.Address, Secrets: append([]string{}, i.Secrets...), Created: i.Created.Std()}
}

// targetOwner returns the account that the query names, or root.
func (s *Server) targetOwner(r *http.Request) (iam.Account, error) {
	return s.cfg.IAM.Find(r.Context(), cmp.Or(r.URL.Query().Get("account"), iam.RootAccount))
}

func (s *Server) listTargets(r *http.Request) (any, error) {
	var only iam.Account
	if r.URL.Query().Get("account") != "" {
		var err error
		if only, err = s.targetOwner(r); err != nil {
			return nil, err
		}
	}
	accounts, err := s.cfg.IAM.Accounts(r.Context())
	if err != nil {
		return nil, err
	}
	names := make(map[string]string, len(accounts))
	for _, u := range accounts {
		names[u.CanonicalID] = u.Name
	}
	list, err := s.cfg.Targets.List(r.Context(), only.CanonicalID)
	out := []client.Target{}
	for _, i := range list {
		out = append(out, targetOf(i, names[i.Owner]))
	}
	return out, err
}

// TargetRequest asks for a target.
type TargetRequest struct {
	targets.Spec
	Replace bool `json:"replace,omitempty"`
}

func (s *Server) addTarget(r *http.Request) (any, error) {
	var body TargetRequest
	if err := readBody(r, &body); err != nil {
		return nil, err
	}
	u, err := s.targetOwner(r)
	if err != nil {
		return nil, err
	}
	i, err := s.cfg.Targets.Add(r.Context(), u.CanonicalID, body.Spec, body.Replace)
	return targetOf(i, u.Name), err
}

func (s *Server) removeTarget(r *http.Request) (any, error) {
	u, err := s.targetOwner(r)
	if err != nil {
		return nil, err
	}
	return OK{true}, s.cfg.Targets.Remove(r.Context(), u.CanonicalID, r.PathValue("name"))
}

func (s *Server) testTarget(r *http.Request) (any, error) {
	u, err := s.targetOwner(r)
	if err != nil {
		return nil, err
	}
	t, err := s.cfg.Targets.Open(r.Context(), u.CanonicalID, r.PathValue("name"))
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), probeTime)
	defer cancel()
	if err := s.cfg.Probe(ctx, t); err != nil {
		// Not the cause's kind: a target that is away is no cluster that is away.
		return nil, &store.Error{Op: "test target", Kind: store.KindPrecondition, Resource: t.Name, Err: t.Scrub(err)}
	}
	return OK{true}, nil
}
