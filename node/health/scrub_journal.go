package health

import (
	"fmt"
	"slices"
	"time"

	pb "github.com/cairn-storage/cairn/proto"
)

func (f *Facts) journalScrubOf(r *pb.JournalScrubReport) *JournalScrub {
	if r == nil {
		return nil
	}
	return &JournalScrub{
		Running: r.Running, FullSpeed: r.FullSpeed, DoneBytes: min(r.Done, r.Total), TotalBytes: r.Total, Completed: timeOfMs(r.CompletedMs),
		Blocker: f.plainError(r.Error), Found: r.Found, FoundAt: timeOfMs(r.FoundMs), LastFinding: r.Last,
		Damaged: r.Damaged, Unrepaired: r.Unrepaired, Reason: f.plainError(r.Why), LostVolumes: r.Lost,
	}
}

func findJournalDamage(all []Scrub, now time.Time) (out []Condition) {
	var lostOn, volumes []string
	for _, s := range all {
		j := s.Journal
		if j == nil || j.FoundAt == nil {
			continue
		}
		if len(j.LostVolumes) > 0 {
			lostOn = append(lostOn, s.Name())
			volumes = append(volumes, j.LostVolumes...)
		}
		c := Condition{
			Severity: Warning, Since: j.FoundAt, Affected: []string{s.Name()},
			Next: "no action is needed if this happens once; replace the disk if it recurs. `cairn scrub` has the details",
		}
		switch {
		case j.Damaged > 0:
			c.Name = "journal-damaged"
			c.What = fmt.Sprintf("the journal of %s has %s of records to be repaired", s.Name(), counted(int(j.Damaged), "range"))
			c.detail = "last: " + j.LastFinding
			if j.Unrepaired > 0 {
				c.Next = "a repair failed and will be retried; `cairn scrub` shows the cause"
			}
		case now.Sub(*j.FoundAt) < damageRemembered:
			c.Name, c.Later = "damage-found", true
			c.What = fmt.Sprintf("the journal of %s has had %s; nothing is awaiting repair; last: %s", s.Name(), counted(int(j.Found), "finding"), j.LastFinding)
		default:
			continue
		}
		out = append(out, c)
	}
	if len(lostOn) == 0 {
		return out
	}
	slices.Sort(volumes)
	return append(out, Condition{
		Name: "journal-lost", Severity: Critical, Stops: true, Affected: lostOn,
		What: "no journal has an intact copy of recent writes to " + list(slices.Compact(volumes)),
		Next: "do not restart a gateway that serves such a volume, because it can flush those writes from memory; if no gateway serves it and no missing or failed disk can return, create a new volume from a snapshot",
	})
}
