package health

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/raftgroup"
	pb "github.com/cairn-storage/cairn/proto"
)

// MetadataScrub is the comparison of the replicas of one Raft group.
type MetadataScrub struct {
	client.MetadataScrub

	owed *time.Time // Completed, or else the start of the node that has run longest
}

// The states.
const (
	ReplicaUnchecked  = "unchecked" // there was no comparison since it joined
	ReplicaLeftOut    = "left-out"  // it was down or behind
	ReplicaEqual      = "equal"
	ReplicaReplaced   = "replaced"   // since the newest comparison
	ReplicaReplacing  = "replacing"  // damaged, and out of service
	ReplicaDiffers    = "differs"    // from the majority, and still in service
	ReplicaUnreadable = "unreadable" // and still in service
	ReplicaDisputed   = "disputed"   // hashes differ, and none has a majority
)

// Damaged counts the replicas whose rows are, or may be, wrong or unreadable.
func (s *MetadataScrub) Damaged() (n int) {
	for _, r := range s.Replicas {
		switch r.State {
		case ReplicaReplacing, ReplicaDiffers, ReplicaUnreadable, ReplicaDisputed:
			n++
		}
	}
	return n
}

// leaderWait is how long a requested comparison may wait for a leader before it is blocked.
const leaderWait = 30 * time.Second

// MetadataScrubs describes every Raft group, whether its replicas report or not.
func (f *Facts) MetadataScrubs() []MetadataScrub {
	all := []MetadataScrub{}
	for _, row := range f.Groups {
		all = append(all, f.metadataScrub(row))
	}
	return all
}

func (f *Facts) metadataScrub(row *pb.GroupRow) MetadataScrub {
	s := MetadataScrub{MetadataScrub: client.MetadataScrub{
		Group: row.Id, Name: GroupName(row.Id), Replicas: []ReplicaScrub{},
		State: client.ScrubUnknown, Blocker: "no report: none of its nodes is up",
	}}
	var newest *pb.MetaScrubReport
	var reports []*pb.MetaScrubReport
	for _, m := range row.Members {
		r := f.metaScrubOf(m.Node, row.Id)
		if r == nil {
			continue
		}
		// The leader's copy, or a later one, says which replicas have confirmed a quarantine.
		reports = append(reports, r)
		if newest == nil || cmp.Or(cmp.Compare(r.Index, newest.Index), cmp.Compare(quarantines(r), quarantines(newest))) > 0 {
			newest = r
		}
		if started := timeOfMs(f.ReportOf(m.Node).StartedMs); s.owed == nil || started != nil && started.Before(*s.owed) {
			s.owed = started
		}
	}
	for _, m := range row.Members {
		s.Replicas = append(s.Replicas, f.replicaScrub(m.Node, f.metaScrubOf(m.Node, row.Id), newest))
	}
	if newest == nil {
		return s
	}
	s.Interval = Seconds(newest.IntervalMs) / 1000
	s.Index = newest.Index
	s.Compared, s.Completed = timeOfMs(newest.ComparedMs), timeOfMs(newest.CompletedMs)
	s.owed = cmp.Or(s.Completed, s.owed)
	s.State = client.ScrubIdle
	s.Blocker = "the first comparison is due soon"
	if slices.ContainsFunc(newest.Replicas, func(c *pb.ComparedReplica) bool { return raftgroup.Finding(c.Finding) != raftgroup.Equal }) {
		s.Blocker = "repeats within an hour, once all replicas respond"
	} else if s.Compared != nil {
		s.Blocker = "the next comparison is due in " + Rough(max(s.Interval-seconds(f.Now.Sub(*s.Compared)), 0))
	}
	g := f.group(row, Loss{})
	for _, r := range reports {
		if r.Comparing {
			s.ReadBytes = r.Read
		}
		switch requested := r.Wanted > newest.Index; {
		case !requested && !r.Comparing:
		case !g.Quorum || g.Leader == "" && r.WantedForMs > leaderWait.Milliseconds():
			s.State, s.Blocker = client.ScrubBlocked, "the group has no leader"
			return s
		case r.FullSpeed:
			s.State, s.Blocker = client.ScrubFullSpeed, ""
		case s.State == client.ScrubIdle:
			s.State, s.Blocker = client.ScrubPaced, ""
		}
	}
	return s
}

func quarantines(r *pb.MetaScrubReport) (n int) {
	for _, c := range r.Replicas {
		if raftgroup.Finding(c.Finding) == raftgroup.Quarantined {
			n++
		}
	}
	return n
}

func (f *Facts) metaScrubOf(node, group uint32) *pb.MetaScrubReport {
	for _, r := range f.ReportOf(node).GetMetaScrubs() {
		if r.Group == group {
			return r
		}
	}
	return nil
}

// replicaScrub combines a replica's own report, which may be nil, with the group's newest
// comparison.
func (f *Facts) replicaScrub(node uint32, own, newest *pb.MetaScrubReport) ReplicaScrub {
	r := ReplicaScrub{
		Node: f.nodeName(node), State: ReplicaUnchecked,
		Replaced: own.GetReplaced(), ReplacedAt: timeOfMs(own.GetReplacedMs()), ReplacedReason: own.GetReplacedWhy(),
	}
	if own.GetQuarantine() != "" {
		r.State = ReplicaReplacing
		r.Reason = own.Quarantine
		r.Blocker = f.plainError(own.RepairError)
		return r
	}
	for _, c := range newest.GetReplicas() {
		if c.Node != node {
			continue
		}
		r.Reason = f.plainError(c.Why)
		switch raftgroup.Finding(c.Finding) {
		case raftgroup.Equal:
			r.State = ReplicaEqual
		case raftgroup.Differs:
			r.State = ReplicaDiffers
		case raftgroup.Disputed:
			r.State = ReplicaDisputed
		case raftgroup.Unreadable:
			r.State = ReplicaUnreadable
		case raftgroup.Quarantined:
			switch {
			case own == nil:
				r.State = ReplicaReplacing
				r.Blocker = "its node does not report"
			case own.Index < newest.Index: // its report is older than the verdict
				r.State = ReplicaReplacing
			default:
				r.State, r.Reason = ReplicaReplaced, ""
			}
		default:
			r.State = ReplicaLeftOut
		}
	}
	return r
}

// findReplicaDamage names the replicas that are damaged, or were lately.
func findReplicaDamage(v *view) (out []Condition) {
	const rejoin = "stop that node, move its metadata directory away and start it: it rejoins empty and copies the metadata from the others"
	for _, s := range v.MetadataScrubs() {
		var disputed []string
		for _, r := range s.Replicas {
			what := fmt.Sprintf("the replica of %s on %s ", s.Name, r.Node)
			c := Condition{Name: "replica-damaged", Severity: Critical, Since: s.Compared, Affected: []string{r.Node}}
			switch {
			case r.State == ReplicaDisputed:
				disputed = append(disputed, r.Node)
				continue
			case r.State == ReplicaReplacing:
				c.Severity = Warning
				c.Since = nil
				c.What = what + "is being replaced: " + r.Reason
				c.Next = "it copies the metadata from a healthy replica automatically; check the disk that holds it"
				if r.Blocker != "" {
					c.Next = "the repair failed and will be retried: " + r.Blocker
				}
			case r.State == ReplicaDiffers || r.State == ReplicaUnreadable:
				c.What = what + "is damaged and is still in service: " + r.Reason
				c.Next = "bring all nodes of the group up and run `cairn scrub start`"
				if !slices.ContainsFunc(s.Replicas, func(o ReplicaScrub) bool { return o.State != ReplicaUnreadable }) {
					c.Next = "no replica can read all its metadata: copy out the data that is still readable, and see `cairn restore --help`"
				}
			case r.ReplacedAt != nil && v.Now.Sub(*r.ReplacedAt) < damageRemembered:
				c.Name = "damage-found"
				c.Severity = Warning
				c.Later = true
				c.Since = r.ReplacedAt
				c.What = what + "was replaced: " + r.ReplacedReason
				c.Next = "no action is needed if this happens once; if it recurs, check the node's memory and its metadata disk"
			default:
				continue
			}
			out = append(out, c)
		}
		if len(disputed) > 0 {
			out = append(out, Condition{
				Name: "replicas-disagree", Severity: Critical, Since: s.Compared, Affected: disputed,
				What: fmt.Sprintf("the replicas of %s on %s differ, and no majority agrees", s.Name, list(disputed)),
				Next: "bring all nodes of the group up and run `cairn scrub start`; if no majority is found then, decide which replica is wrong, " + rejoin,
			})
		}
	}
	return out
}

func findMetadataOverdue(v *view) []Condition {
	var groups []string
	for _, s := range v.MetadataScrubs() {
		if s.owed != nil && seconds(v.Now.Sub(*s.owed)) > max(overdueAfter*s.Interval, seconds(time.Hour)) {
			groups = append(groups, s.Name)
		}
	}
	if len(groups) == 0 {
		return nil
	}
	return []Condition{{
		Name: "scrub-overdue", Severity: Warning, Later: true, Affected: groups,
		What: "damage may go undetected in " + list(groups), detail: "not all replicas were compared within scrub_interval",
		Next: "`cairn scrub metadata` shows which replica was skipped; `cairn scrub start` compares them now",
	}}
}
