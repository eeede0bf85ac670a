package batch

import (
	"time"

	"github.com/cairn-storage/cairn/account/iam"
)

// Summary is a job as ListJobs shows it.
type Summary struct {
	progress
	Operation string `xml:"Operation"`
}

// Descriptor is a job as DescribeJob shows it.
type Descriptor struct {
	progress
	JobArn               string     `xml:"JobArn"`
	ConfirmationRequired bool       `xml:"ConfirmationRequired"`
	Manifest             Manifest   `xml:"Manifest"`
	Operation            Operation  `xml:"Operation"`
	Report               Report     `xml:"Report"`
	RoleArn              string     `xml:"RoleArn"`
	StatusUpdateReason   string     `xml:"StatusUpdateReason,omitempty"`
	Failure              *Failure   `xml:"FailureReasons>member"`
	SuspendedDate        *time.Time `xml:"SuspendedDate"`
	SuspendedCause       string     `xml:"SuspendedCause,omitempty"`
}

// progress is what both show.
type progress struct {
	JobID           string     `xml:"JobId"`
	Description     string     `xml:"Description,omitempty"`
	Priority        int        `xml:"Priority"`
	Status          Status     `xml:"Status"`
	CreationTime    *time.Time `xml:"CreationTime"`
	TerminationDate *time.Time `xml:"TerminationDate"`
	Total           int64      `xml:"ProgressSummary>TotalNumberOfTasks"`
	Succeeded       int64      `xml:"ProgressSummary>NumberOfTasksSucceeded"`
	Failed          int64      `xml:"ProgressSummary>NumberOfTasksFailed"`
	Seconds         int64      `xml:"ProgressSummary>Timers>ElapsedTimeInActiveSeconds"`
}

func shown(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	return new(t.UTC().Truncate(time.Millisecond))
}

func (j *Job) progress() progress {
	return progress{
		JobID: j.ID, Description: j.Request.Description, Priority: j.Request.Priority, Status: j.Status,
		CreationTime: shown(j.Created), TerminationDate: shown(j.Ended),
		Total: j.Total, Succeeded: j.Succeeded, Failed: j.Failed, Seconds: int64(j.Elapsed.Seconds()),
	}
}

// Summary returns the job's entry in a list.
func (j *Job) Summary() Summary {
	name, _ := j.Request.Operation.action()
	return Summary{j.progress(), name}
}

// Describe returns all that its creator is told of a job in a region.
func (j *Job) Describe(region string) Descriptor {
	r := &j.Request
	d := Descriptor{
		progress: j.progress(), JobArn: "arn:aws:s3:" + region + ":" + iam.AccountID(j.Creator) + ":job/" + j.ID,
		ConfirmationRequired: r.ConfirmationRequired, Manifest: r.Manifest, Operation: r.Operation, Report: r.Report,
		RoleArn: r.RoleArn, StatusUpdateReason: j.Reason, Failure: j.Failure, SuspendedDate: shown(j.Suspended),
	}
	if j.Status == Suspended {
		d.SuspendedCause = "AwaitingConfirmation"
	}
	return d
}
