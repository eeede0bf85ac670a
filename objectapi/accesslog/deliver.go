package accesslog

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5"
	"encoding/base64"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/internal/uri"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// What becomes of a line.
const (
	delivered = "delivered"
	refused   = "refused" // by the target
	dropped   = "dropped" // for want of memory
)

// NewLineCounter returns the metric of a log, for the caller to register.
func NewLineCounter() *prometheus.CounterVec {
	lines := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "cairn_s3_access_log_lines_total", Help: "Server access log lines, by outcome.",
	}, []string{"outcome"})
	for _, outcome := range []string{delivered, refused, dropped} {
		lines.WithLabelValues(outcome)
	}
	return lines
}

const (
	delivering = 4 // objects at once
	putTime    = 30 * time.Second
)

// deliverDue tries each batch that is due once. Those that may succeed later stay due.
func (l *Log) deliverDue(ctx context.Context) {
	l.mu.Lock()
	due, lost := l.due, l.dropped
	l.due, l.dropped = nil, 0
	l.mu.Unlock()
	if lost > 0 {
		l.opts.Logger.Warn("access logs could not be written in time; see `cairn status`", "lost_lines", lost)
	}
	results := map[string]error{}
	for i, err := range parallel.Map(delivering, due, func(b *batch) error { return l.deliver(ctx, b) }) {
		if err != nil {
			results["bucket "+due[i].source.Name] = err
		}
	}
	l.deliveries.Note(results)
}

// deliver returns the error of a batch that stays due.
func (l *Log) deliver(ctx context.Context, b *batch) error {
	status, err := l.put(ctx, b)
	again := err != nil && (status == 0 || status == http.StatusConflict || status >= 500)
	switch {
	case err == nil:
		l.opts.Lines.WithLabelValues(delivered).Add(float64(b.lines))
	case again:
		l.opts.Logger.Warn("an access log was not written", "bucket", b.source.Name, "target", b.target.Bucket, "cause", err)
	default:
		l.opts.Lines.WithLabelValues(refused).Add(float64(b.lines))
		l.opts.Logger.Warn("the target bucket rejected an access log; its policy must allow s3:PutObject to "+iam.LoggingService,
			"bucket", b.source.Name, "target", b.target.Bucket, "lost_lines", b.lines, "cause", err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if again {
		l.due = append(l.due, b)
		return err
	}
	l.held -= len(b.text)
	return nil
}

// put writes a batch as the logging service. status is 0 if there was no answer.
func (l *Log) put(ctx context.Context, b *batch) (status int, err error) {
	if b.key == "" {
		b.key = b.target.key(b.source, l.opts.Region, cmp.Or(b.day, l.opts.Now()), fmt.Sprintf("%016X", rand.Uint64()))
	}
	ctx, cancel := context.WithTimeout(ctx, putTime)
	defer cancel()
	url := uri.AppendEncodedPath([]byte("http://s3/"), b.target.Bucket+"/"+b.key)
	req, err := http.NewRequestWithContext(ctx, http.MethodPut, string(url), bytes.NewReader(b.text))
	if err != nil {
		return http.StatusBadRequest, err
	}
	sum := md5.Sum(b.text)
	req.Header = b.target.headers()
	req.Header.Set("Content-Type", "text/plain")
	req.Header.Set("Content-MD5", base64.StdEncoding.EncodeToString(sum[:]))
	// The target may have been deleted, and its name taken by one who would like to read along.
	req.Header.Set("X-Amz-Expected-Bucket-Owner", b.source.Owner)
	service := iam.ServiceCall{Principal: iam.LoggingService, SourceARN: b.source.ARN(), SourceOwner: b.source.Owner}
	resp, err := l.opts.Transport(service.Identity()).RoundTrip(req)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	doc, _ := io.ReadAll(resp.Body) // the status says enough without it
	if resp.StatusCode == http.StatusOK {
		return resp.StatusCode, nil
	}
	answer, _ := s3xml.Parse(doc)
	return resp.StatusCode, fmt.Errorf("%s %s: %s", resp.Status, answer.Trimmed("Code"), answer.Trimmed("Message"))
}
