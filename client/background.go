package client

import (
	"context"
	"fmt"
	"strings"
	"time"
)

// BackgroundJobs returns the background jobs of all services that fail, run or wait, in that order.
// Idle resources have none. [Client.Status] has the engine's own work, such as repair.
func (c *Client) BackgroundJobs(ctx context.Context) (*BackgroundJobList, error) {
	return fetch[BackgroundJobList](ctx, c, newRequest("GET /v1/jobs"))
}

// BackgroundJobList has the first 1,000 jobs, and counts all of them.
type BackgroundJobList struct {
	Jobs    []BackgroundJob `json:"jobs"`
	Failing int             `json:"failing"`
	Running int             `json:"running"`
	Waiting int             `json:"waiting"`
	// UnknownNodes did not respond.
	UnknownNodes []string `json:"unknown_nodes"`
}

// Summary returns the counts, and what the list lacks, as sentences.
func (l *BackgroundJobList) Summary() string {
	s := fmt.Sprintf("%d failing, %d running, %d waiting.", l.Failing, l.Running, l.Waiting)
	if len(l.Jobs) < l.Failing+l.Running+l.Waiting {
		s += fmt.Sprintf(" Only the first %d are listed.", len(l.Jobs))
	}
	if len(l.UnknownNodes) > 0 {
		s += fmt.Sprintf(" The jobs of these nodes are missing, because they are down or starting: %s.", strings.Join(l.UnknownNodes, ", "))
	}
	return s
}

// BackgroundJob is one kind of work on one resource.
type BackgroundJob struct {
	Job      string     `json:"job"`                // such as bucket-lifecycle
	Resource string     `json:"resource,omitempty"` // empty for a job of the whole cluster
	Node     string     `json:"node"`
	State    string     `json:"state"`              // failing, running or waiting
	Reason   string     `json:"reason,omitempty"`   // the last error, or what it waits for
	Failures int        `json:"failures,omitempty"` // in a row
	Started  *time.Time `json:"started,omitempty"`  // of the current run
	Due      *time.Time `json:"due,omitempty"`      // of the next run
}

// Timing returns how long the job has run at a time, or when it runs next.
func (j BackgroundJob) Timing(now time.Time) string {
	switch {
	case j.Started != nil:
		return "for " + roughly(now.Sub(*j.Started))
	case j.Due != nil:
		return "in " + roughly(j.Due.Sub(now))
	}
	return "due"
}

// roughly writes a duration in one unit.
func roughly(d time.Duration) string {
	switch {
	case d >= 48*time.Hour:
		return fmt.Sprintf("%.0fd", d.Hours()/24)
	case d >= 2*time.Hour:
		return fmt.Sprintf("%.0fh", d.Hours())
	case d >= 2*time.Minute:
		return fmt.Sprintf("%.0fm", d.Minutes())
	}
	return fmt.Sprintf("%.0fs", max(d.Seconds(), 0))
}
