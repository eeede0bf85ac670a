package efs

import (
	"fmt"

	"github.com/cairn-storage/cairn/fileapi/fileops"
	"github.com/cairn-storage/cairn/fileapi/machine"
)

// lifecycle is how the API tells rules: one for each object of the list.
type lifecycle struct{ LifecyclePolicies []transition }

type transition struct {
	TransitionToIA                  string `json:",omitempty"`
	TransitionToPrimaryStorageClass string `json:",omitempty"`
	TransitionToArchive             string `json:",omitempty"`
}

const afterAccess = "AFTER_1_ACCESS"

// afterDays are the times that the API knows.
var afterDays = []uint32{1, 7, 14, 30, 60, 90, 180, 270, 365}

func after(days uint32) string {
	switch days {
	case 0:
		return ""
	case 1:
		return "AFTER_1_DAY"
	}
	return fmt.Sprintf("AFTER_%d_DAYS", days)
}

func daysOf(text string) (uint32, error) {
	for _, days := range afterDays {
		if after(days) == text {
			return days, nil
		}
	}
	return 0, bad("%q is not a valid transition time. Use AFTER_1_DAY, or AFTER_n_DAYS with 7, 14, 30, 60, 90, 180, 270 or 365.", text)
}

func rulesOf(all []transition) (r machine.Rules, err error) {
	for _, t := range all {
		switch {
		case t == transition{TransitionToIA: t.TransitionToIA} && r.IA == 0:
			r.IA, err = daysOf(t.TransitionToIA)
		case t == transition{TransitionToArchive: t.TransitionToArchive} && r.Archive == 0:
			r.Archive, err = daysOf(t.TransitionToArchive)
		case t == transition{TransitionToPrimaryStorageClass: afterAccess} && !r.Back:
			r.Back = true
		default:
			err = bad("Each entry of LifecyclePolicies must have one transition, and each transition can appear only once.")
		}
		if err != nil {
			return r, err
		}
	}
	if r.Archive > 0 && r.Archive <= r.IA {
		err = bad("TransitionToArchive must be later than TransitionToIA.")
	}
	return r, err
}

func policiesOf(r *machine.Rules) lifecycle {
	l := lifecycle{[]transition{}}
	for _, t := range []transition{{TransitionToIA: after(r.IA)}, {TransitionToArchive: after(r.Archive)}} {
		if t != (transition{}) {
			l.LifecyclePolicies = append(l.LifecyclePolicies, t)
		}
	}
	if r.Back {
		l.LifecyclePolicies = append(l.LifecyclePolicies, transition{TransitionToPrimaryStorageClass: afterAccess})
	}
	return l
}

func describeLifecycle(q *request) (any, error) {
	f, err := q.usable(q.id)
	if err != nil {
		return nil, err
	}
	l, err := q.cfg.Files.Lifecycle(q.Context(), f)
	if err != nil {
		return nil, err
	}
	return policiesOf(&l.Rules), nil
}

func putLifecycle(q *request) (any, error) {
	var in lifecycle
	if err := q.body(&in); err != nil {
		return nil, err
	}
	r, err := rulesOf(in.LifecyclePolicies)
	if err != nil {
		return nil, err
	}
	_, err = q.ops.Update(q.caller, q.named(q.id), fileops.Update{Lifecycle: &r})
	return policiesOf(&r), err
}
