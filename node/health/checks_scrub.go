package health

import (
	"fmt"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/node/scrub"
)

const (
	// damageRemembered is how long a disk is named after damage was found on it.
	damageRemembered = 7 * 24 * time.Hour
	// overdueAfter is how many intervals may go by from the beginning of a pass.
	overdueAfter = 1.25
)

func okDamage(*view) string { return "no reachable disk has found damage in the last 7 days" }

func findDamage(v *view) []Condition {
	all := v.Scrubs()
	out := slices.Concat(findLosses(all), findJournalDamage(all, v.Now), findReplicaDamage(v))
	for _, s := range all {
		c := Condition{Affected: []string{s.Name()}, Next: "no action is needed if this happens once; replace the disk if it recurs. `cairn scrub` lists the findings"}
		last := ""
		if n := len(s.Findings); n > 0 {
			c.Since, last = &s.Findings[n-1].At, "; last: "+describeFinding(s.Findings[n-1])
		}
		switch {
		case s.BadShards > 0:
			c.Name, c.Severity = "bad-shards", Warning
			c.What = fmt.Sprintf("%s has %s to be rebuilt%s", s.Name(), counted(int(s.BadShards), "shard"), last)
			if s.UnrepairedShards > 0 {
				c.Next = "a repair failed and will be retried; `cairn scrub` shows the cause"
			}
		case c.Since != nil && v.Now.Sub(*c.Since) < damageRemembered:
			c.Name, c.Severity, c.Later = "damage-found", Warning, true
			c.What = fmt.Sprintf("%s has had %s; no shard is awaiting repair%s", s.Name(), counted(int(s.Found), "finding"), last)
		default:
			continue
		}
		out = append(out, c)
	}
	return out
}

// findLosses makes one condition of what several disks say of the same blobs.
func findLosses(all []Scrub) []Condition {
	var disks, blobs []string
	for _, s := range all {
		if s.LostShards > 0 {
			disks, blobs = append(disks, s.Name()), append(blobs, s.LostBlobs...)
		}
	}
	if len(disks) == 0 {
		return nil
	}
	slices.Sort(blobs)
	return []Condition{{
		Name: "data-lost", Severity: Critical, Stops: true, Affected: disks,
		What: "too few intact shards remain to read some blobs, including " + list(slices.Compact(blobs)),
		Next: "keep the data and the disks: bring back any missing disk, and run `cairn disk reopen` for any that had I/O errors, which verifies its shards again; restore from a backup what then stays unreadable; `cairn scrub` lists the blobs",
	}}
}

func okScrub(*view) string { return "no reachable disk is overdue for a scrub or an index comparison" }

func findScrub(v *view) (out []Condition) {
	out = findMetadataOverdue(v)
	var unread, uncompared []string
	for _, s := range v.Scrubs() {
		if s.Started != nil && seconds(v.Now.Sub(*s.Started)) > overdueAfter*s.Interval {
			unread = append(unread, s.Name())
		}
		if t := s.compared; t != nil && v.Now.Sub(*t) > 2*scrub.CompareInterval {
			uncompared = append(uncompared, s.Name())
		}
	}
	const next = "`cairn scrub` shows the cause of the delay; `cairn scrub start` scrubs at full speed"
	if len(unread) > 0 {
		out = append(out, Condition{
			Name: "scrub-overdue", Severity: Warning, Later: true, Affected: unread, Next: next,
			What: "damage may go undetected on " + list(unread), detail: "the scrub is taking longer than scrub_interval",
		})
	}
	if len(uncompared) > 0 {
		out = append(out, Condition{
			Name: "comparison-overdue", Severity: Warning, Later: true, Affected: uncompared, Next: next,
			What: "missing shards may go undetected on " + list(uncompared), detail: "the index has not been compared with all peer disks for two days",
		})
	}
	return out
}
