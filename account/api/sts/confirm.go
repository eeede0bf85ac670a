package sts

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/store"
)

// confirmTime bounds the wait for the root group. Workloads must be able to renew their sessions
// while it has no quorum, so the request then goes on with this node's copy.
const confirmTime = 2 * time.Second

// confirmCaller gives a request its caller's current policies. If the root group does not respond, it
// returns the grantor on whom the new session must depend.
func (s *service) confirmCaller(q *access.Request) (*iam.Grantor, error) {
	ctx, cancel := context.WithTimeout(q.Context(), confirmTime)
	defer cancel()
	who, err := s.iam.Current(ctx, q.Who, q.Origin.Time)
	if err == nil {
		q.Who = who
		return nil, nil
	}
	var grantor *iam.Grantor
	if !revoked(err) {
		grantor, err = s.iam.GrantorOf(q.Context(), q.Who)
	}
	if revoked(err) {
		return nil, denied("The credentials of this request are no longer valid.")
	}
	return grantor, err
}

func revoked(err error) bool {
	return store.Is(err, store.KindNotFound) || store.Is(err, store.KindDenied)
}

// catchUp has a provider's token judged by the current providers and trust policies, if the root
// group responds.
func (s *service) catchUp(q *access.Request) error {
	ctx, cancel := context.WithTimeout(q.Context(), confirmTime)
	defer cancel()
	_ = s.iam.CatchUp(ctx) // see confirmTime
	return nil
}
