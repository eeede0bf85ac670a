package root

import (
	"fmt"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// planNumbered returns the stored plan if it has that number; without one, that is 0.
func (ch *change) planNumbered(number uint64) (*pb.PlanRow, error) {
	row := &pb.PlanRow{}
	if _, err := ch.get(keyPlan, row); err != nil {
		return nil, err
	}
	if row.Number != number {
		return nil, &store.Error{
			Op: "apply plan", Kind: store.KindConflict, Err: fmt.Errorf("plan %d was applied meanwhile", row.Number),
			Hint: "see `cairn plan status`, and try again",
		}
	}
	return row, nil
}

// applyPlan is a compare-and-swap: two drains that are safe alone may not be together.
func (ch *change) applyPlan(a *pb.ApplyPlan) error {
	if _, err := ch.planNumbered(a.Plan.GetNumber() - 1); err != nil {
		return err
	}
	if err := ch.addPolicies(a); err != nil {
		return err
	}
	ch.put(keyPlan, a.Plan)
	for _, g := range a.Groups {
		ch.put(keyU32(colGroup, g.Id), g)
	}
	return nil
}

func (ch *change) stepPlan(s *pb.StepPlan) error {
	row, err := ch.planNumbered(s.Number)
	if err != nil {
		return err
	}
	if err := ch.setPGs(&pb.SetPGs{Pgs: s.Pgs}); err != nil {
		return err
	}
	row.Begun += uint64(len(s.Pgs))
	if s.Done {
		row.DoneMs = int64(ch.at)
		if err := ch.setReplaced(row, placement.StateRetired); err != nil {
			return err
		}
	}
	ch.put(keyPlan, row)
	return nil
}
