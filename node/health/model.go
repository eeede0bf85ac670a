package health

import (
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// Verdict sums a cluster up.
type Verdict string

// The verdicts, from good to bad.
const (
	Healthy     Verdict = "healthy"     // nothing to do
	Degraded    Verdict = "degraded"    // works, with less behind it than promised
	Unavailable Verdict = "unavailable" // something cannot be read or written
	Forming     Verdict = "forming"     // waits for its nodes
)

// Status is how a cluster is.
type Status struct {
	Verdict    Verdict     `json:"verdict"`
	Summary    string      `json:"summary"` // one sentence
	Conditions []Condition `json:"conditions"`

	// Headline says what is wrong, what clients notice, and what further failures would do.
	Headline string `json:"headline"`
	// Problems are the warnings and critical conditions, sorted under their causes.
	Problems []Problem `json:"problems"`

	Cluster string    `json:"cluster"` // id in hex, empty before there is one
	At      time.Time `json:"at"`
	From    string    `json:"from"` // the node that was asked
	Epoch   uint64    `json:"epoch"`
	// LivenessAge is how old the root leader's opinion is; it grows while the
	// root has no leader.
	LivenessAge Seconds `json:"liveness_age_s"`

	Zones    []Zone         `json:"zones"`
	Data     Data           `json:"data"`
	Metadata Metadata       `json:"metadata"`
	Space    Space          `json:"space"`
	Repairs  Repairs        `json:"repairs"`
	Debts    Debts          `json:"debts"`
	Deletes  Deletes        `json:"deletes"`
	Jobs     Jobs           `json:"jobs"`
	Names    map[string]int `json:"names"`

	Reencoding *Reencoding           `json:"reencoding,omitempty"`
	Offsite    *client.OffsiteStatus `json:"offsite,omitempty"`

	outlook *Outlook
}

// These parts of a status are the admin API's own types, which package client documents.
type (
	Debts        = client.RepairBacklog
	Disk         = client.Disk
	Fill         = client.Backfill
	Finding      = client.ScrubFinding
	Job          = client.Job
	Jobs         = client.Jobs
	JournalScrub = client.JournalScrub
	Listener     = client.Listener
	Node         = client.Node
	Pace         = client.Pace
	Reencoding   = client.Reencoding
	Repairs      = client.Repairs
	ReplicaScrub = client.ReplicaScrub
	ScrubState   = client.ScrubState
	Seconds      = client.Seconds
	Space        = client.Capacity
	Zone         = client.Zone
)

func seconds(d time.Duration) Seconds { return Seconds(d.Seconds()) }

// Data is what stored data still survives.
type Data struct {
	Margin   string   `json:"margin"` // of the worst data of the standard class, in words
	Policies []Policy `json:"policies"`

	holds    bool // margin is set
	margin   placement.Margin
	blobs    placement.Margin  // margin without regard to volume journals
	journals *placement.Margin // of unflushed volume writes; nil if there are none
}

// Policy is a code and how its placement groups are.
type Policy struct {
	client.PlacementPolicy

	margin, promise placement.Margin
	unproven        bool // some of its data is known neither to be readable nor to be unreadable
}

func (p *Policy) id() placement.PolicyID { return placement.PolicyID(p.ID) }

// Metadata is how the Raft groups are.
type Metadata struct {
	Margin string  `json:"margin"` // of the weakest group, in words
	Groups []Group `json:"groups"`

	// MajorityZone holds the majority of the voters of every group, in a cluster of two zones.
	MajorityZone string `json:"majority_zone,omitempty"`

	reads, writes, majority placement.Margin // that all groups survive
}

// Group is a Raft group.
type Group struct {
	ID       uint32    `json:"id"`
	Name     string    `json:"name"` // root, meta 1, …
	Leader   string    `json:"leader"`
	Term     uint64    `json:"term"`
	Quorum   bool      `json:"quorum"`   // a majority of its voters answers
	Readable bool      `json:"readable"` // it has a quorum or a read quorum
	Margin   string    `json:"margin"`
	Replicas []Replica `json:"replicas"`

	MajorityZone string `json:"majority_zone,omitempty"` // in a cluster of two zones

	voters        []uint32
	leader        *pb.ReplicaReport // nil if none responds
	writes, reads placement.Margin  // what leaves a majority, and what leaves a read quorum
	majority      placement.Margin  // what leaves a majority if full and lagging voters count too
	full          []uint32          // the voters that report a full disk
}

// Replica is one voter of a group.
type Replica struct {
	client.RaftReplica

	node    uint32
	fitness fitness
}

// Deletes are dead blobs that still take space.
type Deletes struct {
	client.DeleteQueue

	raw uint64 // Bytes on the disks, each blob in its own code
}
