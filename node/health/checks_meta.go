package health

import (
	"fmt"
	"slices"
	"time"
)

func okRoot(v *view) string {
	for _, g := range v.Metadata.Groups {
		if g.ID == 0 {
			return fmt.Sprintf("%s leads the root Raft group", g.Leader)
		}
	}
	return "the root Raft group has not formed yet"
}

// findRoot is about the root group's leader: without one, topology, names and
// repairs stand still, while reads and writes of data go on.
func findRoot(v *view) []Condition {
	if !v.liveStale() {
		return nil
	}
	since, silence := v.Now.Add(-v.LiveAge), "for "+v.LiveAge.Round(time.Second).String()
	if v.RootUnheard {
		silence = fmt.Sprintf("since %s started %s ago", v.From, v.LiveAge.Round(time.Second))
	}
	return []Condition{{
		Name: "root-silent", Severity: Critical, Since: timeOf(since), Affected: []string{"root"},
		What: fmt.Sprintf("the root Raft group has not responded %s: buckets, accounts and topology cannot change and repairs are paused%s", silence, dataContinues(v)),
		Next: "bring back a majority of the root Raft group's nodes; `cairn status` lists them",
	}}
}

// dataContinues says that reads and writes of data continue, unless something else stops them.
func dataContinues(v *view) string {
	stopped := func(g Group) bool { return g.ID != 0 && (g.Leader == "" || g.rejectsWrites()) }
	unreadable := func(p Policy) bool { return p.GroupsUnreadable > 0 }
	if slices.ContainsFunc(v.Metadata.Groups, stopped) || slices.ContainsFunc(v.Data.Policies, unreadable) || v.outlook.rejectsData() {
		return ""
	}
	return "; reads and writes of data continue"
}

// quorumAdvice says what to do about a group that has no quorum.
func quorumAdvice(g Group) string {
	if len(g.Replicas) == 1 && g.Replicas[0].State == hungWord {
		return "see the condition metadata-disk-hung of " + g.Replicas[0].Node
	}
	for _, r := range g.Replicas {
		if r.State == stalledWord {
			return fmt.Sprintf("check the replica on %s: %s", r.Node, r.Reason)
		}
	}
	return fmt.Sprintf("bring back its nodes: %s; if they are lost, see `cairn recover --help`", list(silent(g)))
}

func okMetadata(v *view) string {
	return fmt.Sprintf("%s, each with a leader; the weakest %s", counted(len(v.Metadata.Groups), "group"), v.Metadata.Margin)
}

func findMetadata(v *view) (out []Condition) {
	const readOnly, closed = "can be read but not changed", "cannot be read or changed"
	for _, g := range v.Metadata.Groups {
		switch {
		case !g.Quorum && g.Readable:
			name, stops := "no-quorum", true
			if g.ID == 0 {
				name, stops = "no-root-quorum", false
			}
			out = append(out, Condition{
				Name: name, Severity: Critical, Affected: []string{g.Name}, Stops: stops,
				What: g.Name + " has no quorum", detail: "its metadata " + readOnly, effect: readOnly,
				Next: fmt.Sprintf("bring back one of its nodes: %s; if they are lost, `cairn recover` loses no metadata", list(silent(g))),
			})
		case !g.Quorum && g.ID == 0:
			out = append(out, Condition{
				Name: "no-root-quorum", Severity: Critical, Affected: []string{g.Name},
				What: "the root Raft group has no quorum: buckets, accounts and topology cannot change" + dataContinues(v),
				Next: quorumAdvice(g),
			})
		case !g.Quorum:
			out = append(out, Condition{
				Name: "no-quorum", Severity: Critical, Affected: []string{g.Name}, Stops: true,
				What: g.Name + " has no quorum", detail: "its metadata " + closed, effect: closed,
				Next: quorumAdvice(g),
			})
		case g.Leader == "":
			out = append(out, Condition{
				Name: "no-leader", Severity: Warning, Affected: []string{g.Name},
				What: fmt.Sprintf("%s has a quorum but no leader yet", g.Name),
				Next: "wait a few seconds for the election; if no leader appears, check the logs of the group's nodes",
			})
		case len(unfit(g)) > 0:
			next := "bring the nodes back"
			if i := slices.IndexFunc(g.Replicas, func(r Replica) bool { return r.Node == unfit(g)[0] && r.Reason != "" }); i >= 0 {
				next = fmt.Sprintf("check the replica on %s: %s", g.Replicas[i].Node, g.Replicas[i].Reason)
			}
			what := fmt.Sprintf("%s is running without %s; it %s", g.Name, list(unfit(g)), g.Margin)
			if len(unfit(g)) == len(g.Replicas) {
				what = fmt.Sprintf("%s has no replica that accepts all writes", g.Name)
			}
			out = append(out, Condition{
				Name: "group-reduced", Severity: Warning, Affected: []string{g.Name},
				What: what,
				Next: next,
			})
		}
	}
	return out
}

// silent returns the voters of a group that take no part.
func silent(g Group) (names []string) {
	for _, r := range g.Replicas {
		if r.State != "leader" && r.State != "follower" && r.State != "learner" {
			names = append(names, r.Node)
		}
	}
	slices.Sort(names)
	return names
}

// unfit returns the members of a group that take no part, and the voters that do not count for writes.
func unfit(g Group) (names []string) {
	for _, r := range g.Replicas {
		if slices.Contains(silent(g), r.Node) || slices.Contains(g.voters, r.node) && r.fitness < takesWrite {
			names = append(names, r.Node)
		}
	}
	return names
}

// maxBehind is how many entries a follower may lack before it is worth a word.
const maxBehind = 10_000

func okReplicas(v *view) string { return "no replica has halted or is lagging" }

func findReplicas(v *view) (out []Condition) {
	for _, g := range v.Metadata.Groups {
		for _, r := range g.Replicas {
			what := fmt.Sprintf("the replica of %s on %s ", g.Name, r.Node)
			c := Condition{Severity: Warning, Affected: []string{r.Node}}
			switch {
			case r.State == "halted":
				c.Name, c.Severity, c.What = "replica-halted", Critical, what+"has stopped: "+r.Reason
				c.Next = "if a newer version wrote its log, install that version; otherwise, if the group has a healthy replica elsewhere, stop the node, move its metadata directory aside and start it; if not, keep the directory and see `cairn restore --help`"
			case r.State == "muted":
				c.Name, c.What, c.Next = "replica-muted", what+r.Reason, "it resumes voting automatically; check the disk that holds its metadata"
			case r.Lag > maxBehind:
				c.Name, c.What = "replica-behind", what+fmt.Sprintf("is %d entries behind", r.Lag)
				c.Next = "no action is needed if it is catching up; otherwise check that node for a slow disk or network"
			default:
				continue
			}
			out = append(out, c)
		}
	}
	return out
}

func okMetaDisk(*view) string { return "every metadata disk has free space" }

func findMetaDisk(v *view) (out []Condition) {
	for _, n := range v.Nodes {
		if !v.ReportOf(n.Id).GetMetaFull() {
			continue
		}
		stopped := func(g Group) bool { return g.outOfRoom() && slices.Contains(g.full, n.Id) }
		effect := "its replicas do not lead, and stop when that space is used up"
		if slices.ContainsFunc(v.Metadata.Groups, stopped) {
			effect = "too few replicas have room, so only deletes are accepted"
		}
		out = append(out, Condition{
			Name: "metadata-disk-full", Severity: Critical, Affected: []string{n.Name},
			Stops: slices.ContainsFunc(v.dataGroups(), stopped),
			What:  fmt.Sprintf("the metadata disk of %s is down to its reserved space", n.Name), detail: effect,
			Next: "free or add space on the filesystem that holds the node's directory",
		})
	}
	return out
}
