package failover

import (
	"context"
	"fmt"

	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/store"
)

// When its pods have ended, the CSI driver passes a volume's reservation to a name that people map
// it as. A client of that name that missed the pods would get access again, and write from a cache
// that is out of date. The driver ends the epoch when it maps a volume, so every such client has to
// reconnect before it can write, and learns then that it is fenced.

// survey notes who else uses the volume when it is opened. It fails if pods do.
func (v *Volume) survey(ctx context.Context, s *server) (err error) {
	v.status.Claim = v.cfg.Claim
	if v.cfg.Claim != nil {
		return nil
	}
	claim := s.info.Route.Claim
	if claim != nil && claim.Holder != "" {
		return &store.Error{
			Op: "open volume", Kind: store.KindConflict, Err: fmt.Errorf("pods use it on %s", claim.Holder),
			Hint: "stop them first, or see docs/operate/kubernetes.md if their node is lost",
		}
	}
	v.status.Claim = claim
	ctx, cancel := context.WithTimeout(ctx, 2*probeTimeout)
	defer cancel()
	v.status.OtherHosts, err = s.probes.Hosts(ctx, v.name())
	return err
}

// heedClaim fences the volume for good if its own pods have lost it, or those of another host have
// had it since it was opened.
func (v *Volume) heedClaim(now *nbd.Claim) {
	if now == nil {
		return
	}
	if now.Lost || now.Holder != "" || missedPods(v.Status().Claim, now) {
		v.fenced.Store(true)
		v.cfg.Logger.Warn("another host has taken the volume over; all requests fail until it is unmapped and mapped again")
	}
}

// missedPods reports whether pods may have come and gone between two claims.
func missedPods(opened, now *nbd.Claim) bool {
	if opened == nil {
		return now.LastPod > 0 // it was opened before cluster version 4
	}
	if now.LastPod > opened.Generation {
		return true
	}
	// Before that version, the idle key is the only trace of pods.
	changes := now.Generation - opened.Generation
	if now.Idle {
		return changes > 0
	}
	// Somebody has removed the idle key. That is one change, and a pod makes more.
	return opened.Idle && changes > 1
}
