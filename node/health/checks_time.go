package health

import (
	"fmt"
	"time"
)

func okGroupTime(*view) string { return "no group's time is ahead of the cluster time" }

// findGroupTime reports groups that reject changes until their time is rewound. Only the
// leader counts: a follower may not have applied the rewind yet.
func findGroupTime(v *view) (out []Condition) {
	for _, g := range v.Metadata.Groups {
		if g.leader.GetAheadTimeMs() == 0 {
			continue
		}
		out = append(out, Condition{
			Name: "group-time-ahead", Severity: Critical, Affected: []string{g.Name}, Stops: g.ID != 0,
			What: fmt.Sprintf("the time of %s is %s, ahead of the cluster time: it rejects changes until its time is rewound",
				g.Name, time.UnixMilli(g.leader.GetAheadTimeMs()).UTC().Format(time.RFC3339)),
			Next: "correct the clocks and bring back the nodes of the root Raft group; the leader rewinds the time as soon as a majority of the clocks agrees",
		})
	}
	return out
}
