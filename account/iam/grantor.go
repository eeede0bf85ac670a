package iam

import (
	"context"
	"time"
)

// Grantor is who assumed a role at a node that could not confirm the caller with the root group. That
// node's copy may lack a revocation, so the session is valid only as long as its grantor is.
type Grantor struct {
	Reference          // without a session
	Epoch     KeyEpoch `json:",omitzero"` // of its key
}

// GrantorOf returns the grantor for a session that who asks for. In a chain of unconfirmed sessions it
// is the caller that began the chain.
func (s *Service) GrantorOf(ctx context.Context, who *Identity) (*Grantor, error) {
	if who.Session != nil && who.Session.Grantor != nil {
		return who.Session.Grantor, nil
	}
	epoch, err := s.EpochOf(ctx, who)
	if err != nil {
		return nil, err
	}
	g := &Grantor{Reference: who.Reference(), Epoch: epoch}
	g.Session = nil
	return g, nil
}

// checkGrantor returns an error of [store.KindNotFound] if the grantor is gone or its key was revoked.
func (s *Service) checkGrantor(ctx context.Context, g *Grantor) error {
	who, err := s.Resolve(ctx, g.Reference, time.Time{})
	if err != nil {
		return err
	}
	epoch, err := s.EpochOf(ctx, who)
	if err != nil {
		return err
	}
	if !epoch.Continues(g.Epoch) {
		return noSuchKey(g.Key)
	}
	return nil
}
