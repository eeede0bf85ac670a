package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/cairn-storage/cairn/client"
)

// applyChange applies a change. If the cluster rejects it because it reduces protection, a user on
// a terminal is shown the plan and asked. A script gets the rejection.
func applyChange(ctx context.Context, g *global, api *cluster, change client.TopologyChange) (*client.Plan, error) {
	applied, rejection := api.Apply(ctx, change)
	e, _ := errors.AsType[*client.Error](rejection)
	if e == nil || e.Kind != client.KindConflict || !g.canAsk() {
		return applied, rejection
	}
	plan, err := api.Plan(ctx, change)
	if err != nil || !plan.NeedsConsent {
		return nil, rejection
	}
	fmt.Fprint(g.prompts(), renderPlan(*plan))
	if !g.confirm(ctx, "Apply this plan and give up that protection?") {
		return nil, &client.Error{Kind: client.KindConflict, Message: "the plan was not applied; nothing was changed"}
	}
	change.AcceptLessProtection = true
	return api.Apply(ctx, change)
}
