package s3api

import (
	"bytes"
	"encoding/xml"
	"slices"
	"strconv"

	"github.com/cairn-storage/cairn/objectapi/batch"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// createJob answers CreateJob.
func (q *request) createJob() error {
	r, err := readSetting(q, batch.ParseRequest)
	if err != nil {
		return err
	}
	err = q.passRole(q.g.batchDeputy(q.owner(), batch.IDOf(q.owner(), r.Token), r.RoleArn))
	if err != nil {
		return err
	}
	id, err := q.g.batch.Jobs.Create(q.ctx(), q.owner(), r)
	if err != nil {
		return err
	}
	w := s3xml.NewWriterIn(controlNamespace, "CreateJobResult")
	w.Text("JobId", id)
	return q.replyXML(w)
}

// describeJob answers DescribeJob.
func (q *request) describeJob() error {
	j, err := q.g.batch.Jobs.Get(q.ctx(), q.owner(), q.resource)
	if err != nil {
		return err
	}
	return q.replyControl("DescribeJobResult", struct{ Job batch.Descriptor }{j.Describe(q.g.region)})
}

// listJobs answers ListJobs. A token is the id of the job that the next page begins with.
func (q *request) listJobs() error {
	limit, err := q.limitParam("maxResults")
	if err != nil {
		return err
	}
	jobs, err := q.g.batch.Jobs.List(q.ctx(), q.owner())
	if err != nil {
		return err
	}
	if token := q.query.Get("nextToken"); token != "" {
		at := slices.IndexFunc(jobs, func(j *batch.Job) bool { return j.ID == token })
		if at < 0 {
			return s3err.New(s3err.InvalidNextTokenException)
		}
		jobs = jobs[at:]
	}
	var wanted []batch.Status
	for _, p := range q.query {
		if p.Name == "jobStatuses" {
			wanted = append(wanted, batch.Status(p.Value))
		}
	}
	var page struct {
		NextToken string `xml:",omitempty"`
		Jobs      struct {
			Members []batch.Summary `xml:"member"`
		}
	}
	for _, j := range jobs {
		if wanted != nil && !slices.Contains(wanted, j.Status) {
			continue
		}
		if len(page.Jobs.Members) == max(limit, 1) {
			page.NextToken = j.ID
			break
		}
		page.Jobs.Members = append(page.Jobs.Members, j.Summary())
	}
	return q.replyControl("ListJobsResult", page)
}

// updateJobStatus answers UpdateJobStatus.
func (q *request) updateJobStatus() error {
	to := batch.Status(q.query.Get("requestedJobStatus"))
	j, err := q.g.batch.Jobs.SetStatus(q.ctx(), q.owner(), q.resource, to, q.query.Get("statusUpdateReason"))
	if err != nil {
		return err
	}
	w := s3xml.NewWriterIn(controlNamespace, "UpdateJobStatusResult")
	w.Text("JobId", j.ID)
	w.Text("Status", string(j.Status))
	w.TextIf("StatusUpdateReason", j.Reason)
	return q.replyXML(w)
}

// updateJobPriority answers UpdateJobPriority.
func (q *request) updateJobPriority() error {
	priority, err := strconv.Atoi(q.query.Get("priority"))
	if err != nil {
		return s3err.Msg(s3err.BadRequestException, "The priority must be a number.")
	}
	if err := q.g.batch.Jobs.SetPriority(q.ctx(), q.owner(), q.resource, priority); err != nil {
		return err
	}
	w := s3xml.NewWriterIn(controlNamespace, "UpdateJobPriorityResult")
	w.Text("JobId", q.resource)
	w.Int("Priority", int64(priority))
	return q.replyXML(w)
}

// replyControl answers 200 with a struct as a document of S3 Control.
func (q *request) replyControl(root string, v any) error {
	var b bytes.Buffer
	if err := xml.NewEncoder(&b).EncodeElement(v, xml.StartElement{Name: xml.Name{Space: controlNamespace, Local: root}}); err != nil {
		return err
	}
	return q.replyElement(b.Bytes())
}
