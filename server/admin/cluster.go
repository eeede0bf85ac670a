package admin

import (
	"context"
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/store"
)

// first returns the node to ask.
func (s *Server) first() (*node.Node, error) {
	if nodes := s.cfg.Nodes(); len(nodes) > 0 {
		return nodes[0], nil
	}
	return nil, &store.Error{
		Op: "query node", Kind: store.KindUnavailable,
		Hint: "no node of this process is ready: it is waiting for a quorum of the root Raft group, or was killed",
	}
}

// firstReady is [Server.first] for routes that use rows or blobs, which a starting node cannot reach yet.
func (s *Server) firstReady() (*node.Node, error) {
	n, err := s.first()
	if err != nil {
		return nil, err
	}
	select {
	case <-n.Ready():
		return n, nil
	default:
		return nil, &store.Error{Op: "query node", Kind: store.KindUnavailable, Hint: "the node is still starting; try again, or see `cairn status`"}
	}
}

func (s *Server) facts(r *http.Request) (*health.Facts, error) {
	n, err := s.first()
	if err != nil {
		return nil, err
	}
	return s.collect(r.Context(), n), nil
}

func (s *Server) status(r *http.Request) (any, error) {
	f, err := s.facts(r)
	if err != nil {
		return nil, err
	}
	return s.statusOf(r.Context(), f), nil
}

func (s *Server) recentStatus(r *http.Request) (any, error) {
	return s.lastStatus.Get(r.Context(), func(ctx context.Context) (any, error) {
		n, err := s.first()
		if err != nil {
			return nil, err
		}
		return s.statusOf(ctx, s.collect(ctx, n)), nil
	})
}

func (s *Server) nodes(r *http.Request) (any, error) {
	f, err := s.facts(r)
	if err != nil {
		return nil, err
	}
	return health.Compute(f).Zones, nil
}

func (s *Server) doctor(r *http.Request) (any, error) {
	f, err := s.facts(r)
	if err != nil {
		return nil, err
	}
	return health.Doctor(f), nil
}

// ready is for load balancers and for those who wait: it fails while a group has
// no majority.
func (s *Server) ready(r *http.Request) (any, error) {
	f, err := s.facts(r)
	if err != nil {
		return nil, err
	}
	st := health.Compute(f)
	if st.Verdict == health.Forming {
		return nil, store.Errorf(store.KindUnavailable, "check readiness", "%s", st.Summary)
	}
	for _, g := range st.Metadata.Groups {
		if !g.Quorum || g.Leader == "" {
			return nil, store.Errorf(store.KindUnavailable, "check readiness", "%s has no leader", g.Name)
		}
	}
	return OK{true}, nil
}

// nodeAction kills or starts a node.
func (s *Server) nodeAction(r *http.Request) (any, error) {
	name := r.PathValue("name")
	return s.act(r.PathValue("action"), []string{name})
}

// zoneAction does so with all nodes of a zone, as near to at once as can be.
func (s *Server) zoneAction(r *http.Request) (any, error) {
	if s.cfg.Cell == nil {
		return nil, devOnly()
	}
	names, err := s.cfg.Cell.Zone(r.PathValue("name"))
	if err != nil {
		return nil, err
	}
	return s.act(r.PathValue("action"), names)
}

func devOnly() error {
	return &store.Error{
		Op: "stop or start a node", Kind: store.KindInvalid,
		Hint: "only the nodes of `cairn dev` can be started and stopped this way; use systemctl on the host",
	}
}

func (s *Server) act(action string, names []string) (any, error) {
	if s.cfg.Cell == nil {
		return nil, devOnly()
	}
	var f func(string) error
	switch action {
	case "kill":
		f = s.cfg.Cell.Kill
	case "start":
		f = s.cfg.Cell.Start
	default:
		return nil, &store.Error{Op: "act on nodes", Kind: store.KindNotFound, Resource: action, Hint: "use kill or start"}
	}
	return client.NodeAction{Action: action, Nodes: names}, atOnce(names, f)
}

// inviteBody is the request of /v1/token.
type inviteBody struct {
	Seconds   int64 `json:"valid_s"`
	SingleUse bool  `json:"single_use,omitempty"`
}

// maxInvite bounds how long an invitation lives.
const maxInvite = 30 * 24 * time.Hour

func (s *Server) invite(r *http.Request) (any, error) {
	body := inviteBody{Seconds: int64((24 * time.Hour).Seconds())}
	if err := readBody(r, &body); err != nil {
		return nil, err
	}
	life := time.Duration(body.Seconds) * time.Second
	if body.Seconds < 1 || body.Seconds > int64(maxInvite.Seconds()) {
		return nil, &store.Error{Op: "create join token", Kind: store.KindInvalid, Hint: "a join token can be valid for 1 second to 30 days"}
	}
	if s.cfg.Cell != nil {
		return nil, &store.Error{Op: "create join token", Kind: store.KindInvalid, Hint: "`cairn dev` runs all its nodes in one process; other nodes cannot join it"}
	}
	n, err := s.first()
	if err != nil {
		return nil, err
	}
	create := n.Token
	if body.SingleUse {
		create = n.SingleUseToken
	}
	token, err := create(life)
	return client.JoinToken{Token: token, Expires: clustertime.Now().Add(life).UTC()}, err
}
