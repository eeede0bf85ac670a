package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// headline says what is wrong, what clients notice, and what further failures would do.
func (v *view) headline() string {
	if v.Verdict == Forming {
		return sentences(v.Summary)
	}
	reads, writes := v.services()
	return sentences(slices.Concat(v.causes(), v.effects(reads, writes), v.forecast(reads))...)
}

// sentences makes a sentence of each phrase. No message starts with a name that a user chose.
func sentences(phrases ...string) string {
	for i, p := range phrases {
		phrases[i] = strings.ToUpper(p[:1]) + p[1:]
	}
	return strings.Join(phrases, ". ") + "."
}

// headlineWords replace the messages that name Raft groups, codes or blobs.
var headlineWords = map[string]string{
	"bad-shards":        "some damaged data waits to be rebuilt",
	"data-lost":         "some data has too few intact shards",
	"data-unreadable":   "too few disks respond",
	"data-unwritable":   "too few disks accept writes",
	"debts":             "some data was written with less redundancy",
	"debts-unknown":     "it is not known whether all data has its full redundancy",
	"group-time-ahead":  "the time of some metadata is ahead of the cluster's",
	"no-root-quorum":    "the cluster's configuration has no quorum",
	"repairing":         "a repair is held up",
	"replica-behind":    "a metadata replica is catching up",
	"replica-damaged":   "a metadata replica is damaged",
	"replica-halted":    "a metadata replica has stopped",
	"replica-muted":     "a metadata replica is catching up",
	"replicas-disagree": "some metadata replicas disagree",
	"root-silent":       "the cluster has no leader that responds",
	"voters-changing":   "metadata is being copied to other nodes",
}

// causes names the two worst problems that have an effect now, and counts the others.
func (v *view) causes() (phrases []string) {
	const named = 2
	for _, p := range v.Problems {
		words := cmp.Or(headlineWords[p.Name], p.title)
		if !p.Later && !slices.Contains(phrases, words) {
			phrases = append(phrases, words)
		}
	}
	if more := len(phrases) - named; more > 0 {
		return append(phrases[:named], byCount(more, "there is ", "there are ")+counted(more, "more problem"))
	}
	return phrases
}

// service is the state of reads or of writes.
type service int

const (
	working  service = iota // there is evidence that all succeed
	unproven                // there is no evidence either way
	failing                 // there is evidence that some fail
)

// writeStoppers are the conditions that stop writes only. no-quorum stops reads too if the group says so.
var writeStoppers = []string{"no-quorum", "data-unwritable", "cluster-full", "metadata-disk-full", "group-time-ahead", writesFailing}

// dataGroups returns the Raft groups that reads and writes of data need: all except the root group.
func (v *view) dataGroups() []Group {
	return slices.DeleteFunc(slices.Clone(v.Metadata.Groups), func(g Group) bool { return g.ID == 0 })
}

func (v *view) services() (reads, writes service) {
	o := *v.outlook
	o.Metadata.Groups = v.dataGroups()
	electing := slices.ContainsFunc(o.Metadata.Groups, func(g Group) bool { return g.Quorum && g.Leader == "" })
	unknown := o.topo == nil || len(o.Metadata.Groups) == 0 || electing || v.Volumes.Unknown || len(v.Volumes.Unchecked) > 0
	if unknown || !o.Readable() {
		reads = unproven
	}
	onlyReserveLeft := v.Space.Usable > 0 && v.Space.Usable < store.MaxBlob
	if unknown || !o.Writable() || onlyReserveLeft || v.Verdict == Unavailable {
		writes = unproven
	}
	for _, c := range v.Conditions {
		switch {
		case c.Stops && c.is(writeStoppers...):
			writes = failing
		case c.Stops:
			reads = failing
		case c.is(writesFailing):
			writes = max(writes, unproven)
		case c.is(readsFailing):
			reads = max(reads, unproven)
		}
	}
	if slices.ContainsFunc(o.Metadata.Groups, func(g Group) bool { return !g.Readable }) {
		reads = failing
	}
	return reads, writes
}

// effects says what clients notice.
func (v *view) effects(reads, writes service) []string {
	readWords := [...]string{"reads continue", "some reads may wait or fail", "some data cannot be read"}[reads]
	writeWords := [...]string{"writes continue", "some writes may wait or fail", "some writes fail"}[writes]
	if writes == failing && v.outlook.rejectsData() {
		writeWords = "new data cannot be written"
	}
	if writes == failing && !slices.ContainsFunc(v.dataGroups(), func(g Group) bool { return g.Quorum }) {
		writeWords = "nothing can be written"
	}
	switch {
	case reads == working && writes == working && v.Verdict == Healthy:
		return append([]string{"reads and writes work"}, v.exceptions()...)
	case reads == working && writes == working:
		return append([]string{"reads and writes continue"}, v.exceptions()...)
	case reads == unproven && writes == unproven:
		return []string{"some reads and writes may wait or fail"}
	case writes == working:
		return append([]string{writeWords + ", but " + readWords}, v.exceptions()...)
	case reads == working:
		return []string{readWords + ", but " + writeWords}
	}
	return []string{readWords + ", and " + writeWords}
}

// exceptions names the changes that fail although the standard class takes writes.
func (v *view) exceptions() (phrases []string) {
	if slices.ContainsFunc(v.Conditions, func(c Condition) bool {
		return c.is("no-root-quorum", "root-silent", "group-time-ahead")
	}) {
		phrases = append(phrases, sharedWords["no-root-quorum"])
	} else if slices.ContainsFunc(v.Metadata.Groups, func(g Group) bool { return g.ID == 0 && g.outOfRoom() }) {
		phrases = append(phrases, "buckets, accounts and nodes cannot be added")
	}
	var classes []string
	for i, p := range v.Data.Policies {
		policy := v.Facts.Policies[i]
		inUse := p.Groups > 0 && policy.Class != store.ClassStandard && policy.State == placement.StateOpen
		if inUse && !slices.Contains(classes, p.Class) && !v.outlook.PolicyTakesData(policy) {
			classes = append(classes, p.Class)
		}
	}
	if len(classes) > 0 {
		phrases = append(phrases, fmt.Sprintf("writes to the %s %s may fail", list(classes), byCount(len(classes), "class", "classes")))
	}
	return phrases
}
