package iam

import (
	"context"
	"time"
)

type loginCheckKey struct{}

// WithLoginCheck marks the calls that are made for a session of the console. [Service.CatchUp] runs
// check, which returns an error of [store.KindDenied] if that session has ended.
func WithLoginCheck(ctx context.Context, check func() error) context.Context {
	return context.WithValue(ctx, loginCheckKey{}, check)
}

// InheritLoginCheck gives ctx the check of from, if that has one.
func InheritLoginCheck(ctx, from context.Context) context.Context {
	return context.WithValue(ctx, loginCheckKey{}, from.Value(loginCheckKey{}))
}

// CatchUp makes the decisions that follow it reflect every change that was committed before the call.
// It fails without a quorum. It is for requests whose effect outlasts the caller's credentials.
func (s *Service) CatchUp(ctx context.Context) error {
	if s.Sync != nil {
		if err := s.Sync(ctx); err != nil {
			return err
		}
	}
	if check, ok := ctx.Value(loginCheckKey{}).(func() error); ok {
		return check()
	}
	return nil
}

// Current is [Service.CatchUp] for a caller who is authenticated already. It returns who with the
// policies that are in force now, or an error of [Service.Resolve].
func (s *Service) Current(ctx context.Context, who *Identity, now time.Time) (*Identity, error) {
	if err := s.CatchUp(ctx); err != nil {
		return nil, err
	}
	latest, err := s.Resolve(ctx, who.Reference(), now)
	if err != nil {
		return nil, err
	}
	current := *who
	current.Principal = latest.Principal
	return &current, nil
}
