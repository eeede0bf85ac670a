package batch

import (
	"bytes"
	"context"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/internal/cell"
	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/internal/uri"
)

// reportSchema is what AWS says of its rows, although they have the status before the code.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/batch-ops-examples-reports.html
const reportSchema = "Bucket, Key, VersionId, TaskStatus, ErrorCode, HTTPStatusCode, ResultMessage"

// report is the completion report of a job: for each slice a file of the tasks that succeeded and
// one of those that failed, and at the end a manifest.json that names them. Its methods do nothing
// if no report is wanted; their errors are a [*Failure] unless they may pass.
type report struct {
	Report
	client         s3client.Client
	bucket, folder string
}

func (t *turn) report(j *Job) *report {
	r := &report{Report: j.Request.Report, client: t.client, folder: "job-" + j.ID + "/"}
	r.bucket, _ = cutARN(r.Bucket)
	if r.Prefix != "" {
		r.folder = strings.TrimSuffix(r.Prefix, "/") + "/" + r.folder
	}
	return r
}

func (r *report) do(ctx context.Context, req s3client.Request, result any) error {
	req.Bucket, req.Header = r.bucket, http.Header{}
	headers(req.Header).add("X-Amz-Expected-Bucket-Owner", r.Owner)
	if req.Method == http.MethodPut {
		req.Header.Set("X-Amz-Server-Side-Encryption", "AES256") // as at AWS; so the ETag is the MD5
	}
	_, err := r.client.Do(ctx, req, result)
	if err != nil && !s3client.Temporary(err) {
		return fail("ReportNotWritable", "s3://%s/%s: %v", r.bucket, r.folder, err)
	}
	return err
}

// checkBucket finds out before any task runs whether the report's bucket is there.
func (r *report) checkBucket(ctx context.Context) error {
	if !r.Enabled {
		return nil
	}
	_, err := r.list(ctx, "")
	return err
}

// writeResults writes the files of a slice. again tells that an earlier run may have left one
// that this run has no rows for.
func (r *report) writeResults(ctx context.Context, slice int64, results []result, again bool) error {
	for _, status := range []string{succeeded, failed} {
		if !r.Enabled || status == succeeded && r.Scope == failedTasksOnly {
			continue
		}
		name := fmt.Sprintf("%sresults/%09d-%s.csv", r.folder, slice, status)
		req := s3client.Request{Method: http.MethodPut, Key: name, Document: rowsOf(results, status)}
		if len(req.Document) == 0 {
			if !again {
				continue
			}
			req.Document = []byte{} // to delete it would need one more permission
		}
		if err := r.do(ctx, req, nil); err != nil {
			return err
		}
	}
	return nil
}

func rowsOf(results []result, status string) []byte {
	var b bytes.Buffer
	w := csv.NewWriter(&b)
	for _, r := range results {
		if r.status() != status {
			continue
		}
		outcome := &s3client.Error{Status: http.StatusOK, Message: "Successful"}
		if r.err != nil && !errors.As(r.err, &outcome) {
			outcome = &s3client.Error{Status: http.StatusInternalServerError, Code: "InternalError", Message: r.err.Error()}
		}
		row := []string{r.bucket, cell.Encoded(string(uri.AppendEncodedPath(nil, r.key))), r.version, status, strconv.Itoa(outcome.Status), outcome.Code, outcome.Message}
		for i := range row {
			row[i] = cell.Plain(row[i])
		}
		_ = w.Write(row) // to memory
	}
	w.Flush()
	return b.Bytes()
}

// listing is a page of the files of results.
type listing struct {
	Contents []struct {
		Key, ETag string
		Size      int64
	}
	NextContinuationToken string
}

func (r *report) list(ctx context.Context, token string) (l listing, err error) {
	q := url.Values{"list-type": {"2"}, "prefix": {r.folder + "results/"}}
	if token != "" {
		q.Set("continuation-token", token)
	}
	err = r.do(ctx, s3client.Request{Method: http.MethodGet, Query: q}, &l)
	return l, err
}

// writeIndex writes the manifest.json.
func (r *report) writeIndex(ctx context.Context, now time.Time) error {
	if !r.Enabled {
		return nil
	}
	type entry struct{ TaskExecutionStatus, Bucket, MD5Checksum, Key string }
	index := struct {
		Format, ReportCreationDate string
		Results                    []entry
		ReportSchema               string
	}{formatReport, now.UTC().Format(time.RFC3339), []entry{}, reportSchema}
	for token, more := "", true; more; more = token != "" {
		l, err := r.list(ctx, token)
		if err != nil {
			return err
		}
		for _, o := range l.Contents {
			if o.Size > 0 {
				status := strings.TrimSuffix(o.Key[strings.LastIndex(o.Key, "-")+1:], ".csv")
				index.Results = append(index.Results, entry{status, r.bucket, bare(o.ETag), o.Key})
			}
		}
		token = l.NextContinuationToken
	}
	doc, err := json.Marshal(index)
	if err != nil {
		return err
	}
	return r.do(ctx, s3client.Request{Method: http.MethodPut, Key: r.folder + "manifest.json", Document: doc}, nil)
}
