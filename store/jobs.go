package store

import (
	"cmp"
	"context"
	"slices"
)

// Jobs decides which process does the background work of each resource, and reports the resource's
// changes to that process. Services use it through package internal/schedule.
//
// Nothing of it is stored. The rows of a resource are the only record of its pending work, so a worker
// examines each resource when it is assigned, and again after each change.
//
// A resource is assigned to one of the processes that have a worker for the job. Around a failover,
// and while its job keeps failing, it may be assigned to several; see also [JobSpec.Everywhere].
// A job must therefore fence its effects with conditional commands.
type Jobs interface {
	// AddWorker reports assignments to w until remove returns. It does no I/O.
	AddWorker(job JobSpec, w Worker) (remove func())

	// ListJobs returns the status of the workers of all processes.
	ListJobs(ctx context.Context) (JobList, error)

	// Retries returns where this process reports work that fails, or nil if no status shows it.
	Retries() Retries
}

// JobSpec describes a kind of background work.
type JobSpec struct {
	Name string
	// Of is the kind of the resources. If it is zero, the job is the cluster's, and its only
	// resource is the zero [Name].
	Of NameKind
	// Watches has the columns whose changes are reported. They are those of the machine of Service.
	Watches Cols
	Service Kind
	// Namespace returns the namespace to watch for a resource, or 0. If it is nil, that is [Name.NS].
	Namespace func(Name) NS
	// Table names a table that all resources share. Each change of it counts as one of every resource.
	// It needs Watches, and [KindTable] as Service.
	Table string
	// DependsOn selects the entries of the registry whose change counts as one of every resource.
	// It may be nil.
	DependsOn func(kind NameKind, name string) bool
	// Everywhere assigns each resource to all processes, so that no failover revokes it. Such a job
	// cannot watch rows.
	Everywhere bool
}

// Worker receives the assignments of one job. Its methods must not block or call the store.
type Worker interface {
	// Assign reports a resource that is now this process's, and each new state of its entry.
	Assign(resource Name)
	// Revoke reports that the resource with an ID was deleted, or is no longer this process's.
	Revoke(id uint64)
	// Changed follows every write to a watched column, in any range, once a query can see it. It also
	// follows a change of the cluster version. Calls may be merged, or come without a change.
	Changed(id uint64)
	// Status returns the resources whose job runs, waits or fails.
	Status() []JobStatus
	// Failing returns the resources whose job keeps failing, so that another process should try too.
	Failing() []Name
}

// Cols is a set of the columns of a [Machine], with bit 1<<col for each.
type Cols uint64

// AllCols has every column.
const AllCols = ^Cols(0)

// JobState says what a job is doing. Numbers are sent between nodes, and order a list.
type JobState uint8

// The states.
const (
	JobFailing JobState = 0 // its last run failed
	JobRunning JobState = 1
	JobWaiting JobState = 2
)

// String returns the state in a word.
func (s JobState) String() string {
	switch s {
	case JobFailing:
		return "failing"
	case JobRunning:
		return "running"
	}
	return "waiting"
}

// JobStatus describes the job of one resource.
type JobStatus struct {
	Job      string
	Resource string // empty for a job of the cluster
	Node     string
	State    JobState
	Reason   string // what it waits for, or its last error
	Failures int    // in a row
	Started  Time   // of the current run; 0: there is none
	Due      Time   // of the next run; 0: unknown
}

// MaxListedJobs bounds [JobList.Jobs].
const MaxListedJobs = 1000

// JobList is the status of many jobs.
type JobList struct {
	Jobs   []JobStatus         // by state, due time, job and resource
	Counts [JobWaiting + 1]int // by state, including the jobs that the bound has left out
	Silent []string            // the nodes that did not report
}

// Sort orders the jobs and applies [MaxListedJobs].
func (l *JobList) Sort() {
	slices.SortFunc(l.Jobs, func(a, b JobStatus) int {
		return cmp.Or(cmp.Compare(a.State, b.State), cmp.Compare(a.Due, b.Due), cmp.Compare(a.Job, b.Job), cmp.Compare(a.Resource, b.Resource))
	})
	l.Jobs = l.Jobs[:min(len(l.Jobs), MaxListedJobs)]
}

// NS returns the namespace that the entry owns, or 0.
func (n Name) NS() NS {
	switch n.Kind {
	case NameBucket:
		return MakeNS(KindObject, n.ID)
	case NameFilesystem:
		return MakeNS(KindFile, n.ID)
	case NameVolume:
		return MakeNS(KindBlock, n.ID)
	case NameTable:
		return MakeNS(KindTable, n.ID)
	}
	return 0
}
