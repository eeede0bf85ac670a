package batch

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/store"
)

// Status is where a job is in its life. The names are stored.
type Status string

// The statuses.
const (
	New        Status = "New"
	Preparing  Status = "Preparing"
	Suspended  Status = "Suspended" // until its creator confirms it
	Ready      Status = "Ready"
	Active     Status = "Active"
	Completing Status = "Completing"
	Complete   Status = "Complete"
	Cancelling Status = "Cancelling"
	Cancelled  Status = "Cancelled"
	Failing    Status = "Failing"
	Failed     Status = "Failed"
)

// ends says what a job becomes once its report is written.
var ends = map[Status]Status{Completing: Complete, Cancelling: Cancelled, Failing: Failed}

func (s Status) in(these ...Status) bool { return slices.Contains(these, s) }
func (s Status) ended() bool             { return s.in(Complete, Cancelled, Failed) }

// Failure is why a job as a whole has failed.
type Failure struct {
	Code   string `xml:"FailureCode"`
	Reason string `xml:"FailureReason"`
}

func (f *Failure) Error() string { return f.Code + ": " + f.Reason }

func fail(code, format string, args ...any) *Failure {
	return &Failure{code, fmt.Sprintf("%.256s", fmt.Sprintf(format, args...))}
}

// Job is a request and how far it has come.
//
// Format 1: this struct as JSON. Format 2: the same with Assumes, which older versions would miss.
type Job struct {
	Format  int
	ID      string
	Creator string // canonical id
	Request Request
	Assumes bool   `json:",omitempty"` // its role existed when it was created, as it now must
	Digest  string // of the request as it came, to tell a repetition from another with its token

	Status  Status
	Reason  string   `json:",omitempty"` // what the client gave with the last change of status
	Failure *Failure `json:",omitempty"`

	Created, Suspended, Ended time.Time     `json:",omitzero"`
	Elapsed                   time.Duration // while it was active

	ETags                    []string `json:",omitempty"` // of the manifest's files
	Cursor                   Cursor
	Total, Succeeded, Failed int64

	Claim schedule.Token // of the last turn
	Lease time.Time      `json:",omitzero"` // until when that lasts; zero: it was ended in order
}

const rootFormat, roleFormat = 1, 2

// The registry selects by the owner of an entry, so that is the list a job is on: a worker that
// looks for work does not fetch the jobs of three months.
const (
	listWork = "work"
	listRest = "rest" // ended, or waiting for its creator
)

// nameOf returns the name of a job's entry. Those of a creator are next to each other.
func nameOf(creator, id string) string { return creator + "/" + id }

// entry returns the entry of the job, which has had the generation gen.
func (j *Job) entry(gen uint64) (store.Name, error) {
	n := store.Name{Kind: store.NameBatchJob, Name: nameOf(j.Creator, j.ID), Owner: listWork, Gen: gen}
	if j.Status == Suspended || j.Status.ended() {
		n.Owner = listRest
	}
	var err error
	n.Attrs, err = json.Marshal(j)
	return n, err
}

func decode(n store.Name) (*Job, error) {
	const op = "read batch job"
	j := &Job{}
	switch err := json.Unmarshal(n.Attrs, j); {
	case j.Format > roleFormat:
		return nil, &store.Error{Op: op, Kind: store.KindUnknownFormat, Resource: n.Name, Hint: "it was written by a newer version; upgrade this node"}
	case err != nil || j.Format < rootFormat:
		return nil, &store.Error{Op: op, Kind: store.KindCorrupt, Resource: n.Name, Err: err}
	}
	return j, nil
}

// become changes the status and notes the time.
func (j *Job) become(s Status, now time.Time) {
	switch j.Status = s; {
	case s == Suspended:
		j.Suspended = now
	case s.ended():
		j.Ended, j.ETags = now, nil
	}
}

func (j *Job) done() int64 { return j.Succeeded + j.Failed }
