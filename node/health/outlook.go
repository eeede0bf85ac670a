package health

import (
	"slices"

	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// Loss names nodes and disks that are assumed to fail, on top of those that are down.
type Loss struct{ Nodes, Disks []uint32 }

// Outlook is what can be read and written after a loss, and what that survives in turn. Every
// promise about failures comes from it: a status is the outlook without a loss.
type Outlook struct {
	Metadata Metadata
	Data     Data
	// VolumesWait is set if no other node could take over a volume of a lost node.
	VolumesWait       bool
	volumesUnreadable bool
	// MissingRootKeys wrap stored keys, and no remaining node is known to have them. LosesRootKey
	// is set if a lost node may have one.
	MissingRootKeys []string
	LosesRootKey    bool

	f       *Facts
	topo    *placement.Topology // nil if the map is inconsistent
	disks   map[placement.DiskID]diskState
	retired map[placement.DiskID]bool
	backlog *backlog
	serving idSet[placement.DiskID]
	used    func(*placement.PG) bool // see [Facts.used]; nil without topo
}

// Outlook computes the state after a loss. If the map is inconsistent, it returns an error and an
// outlook without data.
func (f *Facts) Outlook(loss Loss) (*Outlook, error) { return f.outlookWith(f.backlog(), loss) }

func (f *Facts) outlookWith(b *backlog, loss Loss) (*Outlook, error) {
	o := &Outlook{
		Metadata: f.metadata(loss), Data: Data{Margin: "holds nothing", Policies: []Policy{}},
		f: f, disks: f.diskStates(loss), retired: f.retiredDisks(), backlog: b,
	}
	topo, err := f.Topology()
	if err != nil {
		return o, err
	}
	o.topo = topo
	o.used = f.used()
	for d, state := range o.disks {
		if state == diskServes && topo.Counted(d) {
			o.serving.add(d)
		}
	}
	o.addPolicies()
	o.Data.blobs = o.Data.margin
	o.addJournals()
	o.addTakeovers()
	o.addLostVolumes(loss)
	o.addRootKeys(loss)
	o.addUnownedWrites()
	return o, nil
}

// serves reports whether promises may count on the shards of a disk.
func (o *Outlook) serves(d placement.DiskID) bool { return o.serving.has(d) }

// mayServe reports whether nothing proves that the shards of a disk are unreadable.
func (o *Outlook) mayServe(d placement.DiskID) bool {
	return o.disks[d] != diskGone && o.topo.Counted(d)
}

// UnknownBacklogs names the metadata groups that cannot say which of their blobs lack shards.
func (o *Outlook) UnknownBacklogs() (groups []string) {
	for _, id := range o.backlog.unknown {
		groups = append(groups, GroupName(id))
	}
	return groups
}

func (o *Outlook) addPolicies() {
	unproven := map[placement.PolicyID]bool{}
	margin := func(p placement.Policy, pg *placement.PG) placement.Margin {
		m := o.worstBlob(p, pg)
		if m.Disks < 0 && !o.unreadable(p, pg) {
			unproven[p.ID] = true
			return noMargin
		}
		return m
	}
	for i, h := range placement.MarginsBy(o.f.Policies, o.f.PGs, o.used, margin) {
		policy := o.f.Policies[i]
		p := policyOf(o.topo, policy, h)
		p.unproven = unproven[p.id()]
		o.f.countDrivesOnce(&p)
		o.Data.Policies = append(o.Data.Policies, p)
		if p.Groups > 0 && policy.Class == store.ClassStandard {
			o.Data.limitTo(p.margin)
		}
	}
}

func (d *Data) limitTo(m placement.Margin) {
	if d.holds {
		m = m.And(d.margin)
	}
	d.holds, d.margin, d.Margin = true, m, m.String()
}

// Readable reports whether all data of the policy is known to be readable.
func (p *Policy) Readable() bool { return p.GroupsUnreadable == 0 && !p.unproven }

// Readable reports whether all data and metadata are known to be readable.
func (o *Outlook) Readable() bool {
	return o.VolumesReadable() && len(o.MissingRootKeys) == 0 &&
		!slices.ContainsFunc(o.Metadata.Groups, func(g Group) bool { return !g.KeepsReads() }) &&
		!slices.ContainsFunc(o.Data.Policies, func(p Policy) bool { return !p.Readable() })
}

// Writable reports whether all metadata can be changed and the standard class takes new data.
func (o *Outlook) Writable() bool {
	return o.TakesData() && !o.VolumesWait && !slices.ContainsFunc(o.Metadata.Groups, func(g Group) bool { return !g.KeepsWrites() })
}
