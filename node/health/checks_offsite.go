package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/node/root"
)

const (
	// An off-site backup is late after two intervals and offsiteGrace. The first one has firstOffsite more.
	offsiteGrace = 15 * time.Minute
	firstOffsite = 24 * time.Hour
)

func offsiteOf(view *root.View, now time.Time) client.OffsiteStatus {
	r, err := record.Of(view)
	if err != nil {
		return client.OffsiteStatus{Error: err.Error()}
	}
	return r.Status(now)
}

// offsite returns nil if the off-site backup is off. A silent node may be the one with the setting.
func (f *Facts) offsite() *client.OffsiteStatus {
	status := f.Offsite
	for _, n := range f.Nodes {
		report := f.ReportOf(n.Id)
		if report.GetOffsiteTarget() != "" || report == nil && status.Target != "" {
			status.Target = cmp.Or(status.Target, report.GetOffsiteTarget())
			return &status
		}
	}
	return nil
}

func (f *Facts) offsiteTargets() (all []string) {
	for _, n := range f.Nodes {
		if url := f.ReportOf(n.Id).GetOffsiteTarget(); url != "" {
			all = append(all, strings.TrimSuffix(url, "/"))
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func okOffsite(v *view) string {
	return fmt.Sprintf("the newest complete off-site point is %s old", Rough(seconds(v.Now.Sub(v.Status.Offsite.Newest.Taken))))
}

func findOffsite(v *view) (found []Condition) {
	if v.Facts.Cluster.GetImporting() {
		var detail string
		if v.Facts.Offsite.Error != "" {
			detail = "the restore is stuck and keeps trying: " + v.plainError(v.Facts.Offsite.Error)
		}
		return []Condition{{
			Name: "restoring", Severity: Warning, Stops: true, Affected: []string{},
			What: "the cluster is being restored from an off-site backup, and serves no clients yet", detail: detail,
			Next: "keep all nodes running; the first node prints the progress",
		}}
	}
	add := func(name string, severity Severity, what, next string) {
		found = append(found, Condition{Name: name, Severity: severity, Later: true, Affected: []string{}, What: what, Next: next})
	}
	s := v.Status.Offsite
	if s == nil && v.Facts.Offsite.Newest != nil {
		add("offsite-failed", Warning, "off-site backups have stopped, because no node has a target any more", "set offsite.target, or run `cairn offsite forget`")
		return found
	}
	if s == nil {
		add("no-offsite-backup", Info, "the cluster has no off-site backup", "set offsite.target; see docs/operate/disaster-recovery.md")
		return found
	}
	if s.Verified != nil && s.Verified.Faults > 0 {
		what := fmt.Sprintf("off-site point %s has missing or damaged objects: %d", s.Verified.Point, s.Verified.Faults)
		add("offsite-damaged", Warning, what, "find the cause at the target, then run `cairn offsite run` and `cairn offsite verify --all`")
	}
	if len(s.Vanished) > 0 {
		add("offsite-damaged", Warning, "somebody has deleted off-site points that had not expired: "+list(s.Vanished),
			"bring them back from the bucket's earlier versions before those expire, or run `cairn offsite forget`")
	}
	if s.Missing > 0 {
		add("offsite-damaged", Warning, fmt.Sprintf("the target lacks %d of the objects that kept off-site points need", s.Missing),
			"find the cause at the target; `cairn offsite verify --point` names what each point has lost")
	}
	if len(s.Dropped) > 0 {
		add("offsite-excluded", Warning, "the tag cairn-offsite=exclude has ended the off-site backup of "+list(s.Dropped),
			"remove the tag, or accept it with `cairn offsite forget --excluded`")
	}
	if targets := v.Facts.offsiteTargets(); len(targets) > 1 {
		add("offsite-failed", Warning, "the nodes have different off-site targets: "+list(targets), "give all nodes the same offsite.target")
	}
	if s.VerifyError != "" {
		add("offsite-failed", Warning, "the off-site backup could not be verified: "+v.plainError(s.VerifyError), "repair the target, then run `cairn offsite verify`")
	}
	if s.Error != "" {
		add("offsite-failed", Warning, "the last off-site backup failed: "+v.plainError(s.Error), "it is retried automatically; `cairn offsite run` tries now")
	}
	const hurry = "see `cairn offsite run` for the progress or the error, and check offsite.bandwidth"
	late := 2*s.Interval.Duration() + offsiteGrace
	switch {
	case s.Newest == nil && !s.Since.IsZero() && v.Now.Sub(s.Since) > late+firstOffsite:
		add("offsite-late", Warning, fmt.Sprintf("there is no complete off-site point after %s", Rough(seconds(v.Now.Sub(s.Since)))), hurry)
	case s.Newest == nil:
		add("no-offsite-backup", Info, "there is no complete off-site point yet", "`cairn offsite run` shows the progress")
	case v.Now.Sub(s.Newest.Taken) > late:
		add("offsite-late", Warning, okOffsite(v), hurry)
	}
	if !s.KitShown && !s.Since.IsZero() {
		add("offsite-kit-unsaved", Warning, "the off-site backup cannot be restored without its recovery kit, which nobody has saved",
			"run `(umask 077; cairn offsite kit > kit.json)`, and keep the file outside the cluster")
	}
	return found
}
