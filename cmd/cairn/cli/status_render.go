package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/health"
)

// renderStatus writes a status for people. It is pure: times are relative to the
// status's own.
func renderStatus(s *client.Status, p paint) string {
	var b textBuffer
	fmt.Fprintf(&b, "%s: %s\n", p.bold(verdictWord(p, s.Verdict)), s.Headline)
	if s.LivenessAge > 5 {
		fmt.Fprintf(&b, "the root group has been silent for %.0f s: states are as reported directly to %s\n", s.LivenessAge, s.From)
	}
	renderTree(&b, s)
	renderProblems(&b, s, p)
	renderData(&b, s)
	renderMetadata(&b, s)
	renderWork(&b, s, p)
	renderOffsite(&b, s)
	return b.String()
}

// renderProblems shows each cause with its remedy, and below it one line for each kind of consequence.
// Those that stop clients are all shown, with their own remedies.
func renderProblems(b *textBuffer, s *client.Status, p paint) {
	for _, problem := range s.Problems {
		fmt.Fprintf(b, "\n%s %s: %s\n         → %s\n", severityWord(p, problem.Severity), problem.Name, problem.Message, problem.Remedy)
		alike := map[string]int{}
		for _, c := range problem.Consequences {
			alike[c.Name]++
		}
		for _, c := range problem.Consequences {
			switch n := alike[c.Name]; {
			case c.BlocksIO, c.Severity == client.SeverityCritical && n == 1:
				fmt.Fprintf(b, "         - %s: %s\n           → %s\n", c.Name, c.Message, c.Remedy)
			case n == 1:
				fmt.Fprintf(b, "         - %s: %s\n", c.Name, c.Message)
			case n > 1:
				fmt.Fprintf(b, "         - %s: %s (`cairn doctor` lists %d more)\n", c.Name, c.Message, n-1)
			}
			delete(alike, c.Name)
		}
	}
}

// renderTree shows zones, nodes and disks.
func renderTree(b *textBuffer, s *client.Status) {
	b.WriteString("\n")
	printTable(b, func(w *tabwriter.Writer) {
		fmt.Fprintln(w, "ZONE\tNODE\tSTATE\tSINCE\tDISK\tHEALTH\tUSED\tSIZE\tSHARDS\tLEADS")
		for _, z := range s.Zones {
			for i, n := range z.Nodes {
				zone := ""
				if i == 0 {
					zone = z.Name
				}
				renderNode(w, s, zone, n)
			}
		}
	})
}

func renderNode(w *tabwriter.Writer, s *client.Status, zone string, n client.Node) {
	state := n.State
	if n.State == "up" && !n.Reachable {
		state = "up, not responding"
	}
	head := fmt.Sprintf("%s\t%s\t%s\t%s", zone, n.Name, state, since(s.At, n.Since))
	leads := leadNames(n.Leads)
	if len(n.Disks) == 0 {
		fmt.Fprintf(w, "%s\tnone\t\t\t\t\t%s\n", head, leads)
	}
	for _, d := range n.Disks {
		health := diskHealth(d, n.Reachable)
		if d.State != "in" {
			health = d.State
		}
		if d.Class == "archive" {
			health += ", archive"
		}
		used, shards := "?", "?"
		if n.Reachable && d.Health != "unknown" && d.Used+d.Free > 0 {
			used = diskUse(d)
		}
		if n.Reachable && shardsKnown(d) {
			shards = fmt.Sprint(d.Shards)
		}
		fmt.Fprintf(w, "%s\t%d\t%s\t%s\t%s\t%s\t%s\n", head, d.ID, health, used, size(d.Bytes), shards, leads)
		head, leads = "\t\t\t", ""
	}
}

// shardsKnown tells a count of 0 from none: a disk that hangs or has stopped may not be able to count.
func shardsKnown(d client.Disk) bool {
	return d.Shards > 0 || d.Health == "healthy" || d.Health == "slow"
}

// diskHealth does not call a disk healthy on the word of its node's last heartbeat.
func diskHealth(d client.Disk, reachable bool) string {
	if !reachable && d.Health == "healthy" {
		return "unknown"
	}
	return d.Health
}

// diskUse also gives the free space if much of the disk is neither used nor free, as on a shared filesystem.
func diskUse(d client.Disk) string {
	text := fmt.Sprintf("%s (%s)", size(d.Used), percent(ratio(d.Used, d.Bytes)))
	if ratio(d.Used+d.Free, d.Bytes) < 0.95 {
		text += ", " + size(d.Free) + " free"
	}
	return text
}

func leadNames(groups []uint32) string {
	names := namesOf(groups, health.GroupName)
	slices.Sort(names)
	return strings.Join(names, ", ")
}

func renderData(b *textBuffer, s *client.Status) {
	if len(s.Data.Policies) == 0 {
		return
	}
	b.WriteString("\n")
	printTable(b, func(w *tabwriter.Writer) {
		fmt.Fprintln(w, "DATA\tCLASS\tGROUPS\tALL SHARDS\tNOW")
		for _, p := range s.Data.Policies {
			fmt.Fprintf(w, "%s\t%s\t%d\t%s\t%s\n", p.Code, strings.TrimSpace(p.Class+" "+p.Zone), p.Groups, complete(p), p.Margin)
		}
	})
}

// complete tells how many groups have all their shards.
func complete(p client.PlacementPolicy) string {
	if p.Groups == 0 {
		return "-"
	}
	return percent(float64(p.GroupsByRedundancy[len(p.GroupsByRedundancy)-1]) / float64(p.Groups))
}

func renderMetadata(b *textBuffer, s *client.Status) {
	if len(s.Metadata.Groups) == 0 {
		return
	}
	b.WriteString("\n")
	printTable(b, func(w *tabwriter.Writer) {
		fmt.Fprintln(w, "METADATA\tLEADER\tREPLICAS\tNOW")
		for _, g := range s.Metadata.Groups {
			leader := cmp.Or(g.Leader, "none")
			var nodes []string
			for _, r := range g.Replicas {
				name := r.Node
				if r.State != "leader" && r.State != "follower" {
					name += " (" + r.State + ")"
				}
				nodes = append(nodes, name)
			}
			fmt.Fprintf(w, "%s\t%s\t%s\t%s\n", g.Name, leader, strings.Join(nodes, " "), g.Margin)
		}
	})
}

func renderWork(b *textBuffer, s *client.Status, p paint) {
	fmt.Fprintf(b, "\nspace    %s of %s used; about %s more can be stored (× %.3g raw)\n",
		size(s.Capacity.Used), size(s.Capacity.Raw), size(s.Capacity.Usable), s.Capacity.Overhead)
	if s.Capacity.Reclaimable > 0 {
		fmt.Fprintf(b, "         about %s of the used space is reclaimable: see deletes and compact\n", size(s.Capacity.Reclaimable))
	}
	if c := s.Capacity; c.Provisioned > 0 && c.UsableTotal > 0 {
		fmt.Fprintf(b, "         %s of volumes are provisioned, %.0f%% of the %s that the cluster can hold\n",
			size(c.Provisioned), 100*float64(c.Provisioned)/float64(c.UsableTotal), size(c.UsableTotal))
	}
	renderReencoding(b, s.Reencoding, p)
	r := s.Repairs
	if r.SlotsMoving+r.SlotsLost == 0 {
		b.WriteString("repair   nothing is moving\n")
	} else {
		fmt.Fprintf(b, "repair   %d of %d placement groups are settled; %s moving (%s copied), %d waiting for a disk\n",
			r.GroupsDone, r.GroupsTotal, counted(r.SlotsMoving, "shard"), size(r.CopiedBytes), r.SlotsLost)
		fmt.Fprintf(b, "         %s%s\n", p.bar(r.GroupsDone, r.GroupsTotal), paceWords(r.Pace))
	}
	renderWaits(b, r.Blockers)
	j, d := s.Jobs, s.Deletes
	renderJob(b, p, j.Backlog, "backlog", counted(s.Backlog.Blobs, "blob")+" with missing shards")
	renderJob(b, p, j.Deletes, "deletes", fmt.Sprintf("%d waiting, %d overdue, %s", d.Waiting, d.Overdue, size(d.PayloadBytes)))
	renderJob(b, p, j.Compaction, "compact", size(d.UncompactedBytes)+" of deleted shards still take space")
	renderJob(b, p, j.Orphans, "orphans", passWords(j.Orphans))
	renderJob(b, p, j.Scrub, "scrub", passWords(j.Scrub))
	fmt.Fprintf(b, "names    %s, %s\n", counted(s.Names["buckets"], "bucket"), counted(s.Names["accounts"], "account"))
}

func since(now time.Time, t *time.Time) string {
	if t == nil {
		return "-"
	}
	return rough(client.Seconds(now.Sub(*t).Seconds()))
}

// size writes bytes with the binary units that tools use.
func size(n uint64) string {
	const units = "KMGTPE"
	if n < 1024 {
		return fmt.Sprintf("%d B", n)
	}
	f := float64(n)
	i := -1
	for f >= 1024 && i < len(units)-1 {
		f /= 1024
		i++
	}
	if f >= 999.5 { // three digits would need an exponent
		return fmt.Sprintf("%.0f %ciB", f, units[i])
	}
	return fmt.Sprintf("%.3g %ciB", f, units[i])
}

func ratio(a, b uint64) float64 {
	if b == 0 {
		return 1
	}
	return float64(a) / float64(b)
}

func percent(f float64) string { return fmt.Sprintf("%.3g %%", 100*f) }
