// Package cloudwatch serves the API of Amazon CloudWatch, as far as package monitor has it:
// metrics, and alarms on one metric with a static threshold.
//
// One table of operations is served in the three protocols that clients speak: query, JSON 1.0
// and Smithy's RPC v2 CBOR. Every operation asks IAM, and works on the caller's account alone:
// there is no way to name another. What AWS offers and Cairn does not is refused, never ignored.
//
// Source: https://docs.aws.amazon.com/AmazonCloudWatch/latest/APIReference/
package cloudwatch

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"errors"
	"net/http"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/jsonrpc"
	"github.com/cairn-storage/cairn/account/api/access/query"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/monitor"
	"github.com/cairn-storage/cairn/store"
)

const (
	// Service is the name that requests are signed for.
	Service = "monitoring"
	// target is the name of the service in JSON and CBOR.
	target = "GraniteServiceVersion20100801"
	// maxInflated bounds a body that came compressed, in bytes.
	maxInflated = 4 << 20
)

// Handler serves the API.
type Handler struct {
	*monitor.Service
	region string
	gate   *access.Gate
	query  *query.API
	json   *jsonrpc.API
}

// New returns a handler behind a gate, whose Service it fills in. Close it.
func New(cfg access.Config, s *monitor.Service) (_ *Handler, err error) {
	h := &Handler{Service: s, region: cfg.Region}
	operations := map[string]query.Operation{
		"PutMetricData":           query.Op(h.putMetricData),
		"ListMetrics":             query.Op(h.listMetrics),
		"GetMetricStatistics":     query.Op(h.getMetricStatistics),
		"GetMetricData":           query.Op(h.getMetricData),
		"PutMetricAlarm":          query.Op(h.putMetricAlarm),
		"DeleteAlarms":            query.Op(h.deleteAlarms),
		"SetAlarmState":           query.Op(h.setAlarmState),
		"EnableAlarmActions":      query.Op(h.enableAlarmActions),
		"DisableAlarmActions":     query.Op(h.disableAlarmActions),
		"DescribeAlarms":          query.Op(h.describeAlarms),
		"DescribeAlarmsForMetric": query.Op(h.describeAlarmsForMetric),
		"DescribeAlarmHistory":    query.Op(h.describeAlarmHistory),
		"TagResource":             query.Op(h.tagResource),
		"UntagResource":           query.Op(h.untagResource),
		"ListTagsForResource":     query.Op(h.listTagsForResource),
	}
	h.query = &query.API{Namespace: "http://monitoring.amazonaws.com/doc/2010-08-01/", Operations: operations, Errors: word}
	h.json = &jsonrpc.API{Target: target, Version: "1.0", Operations: operations, Errors: word}
	cfg.Service = Service
	h.gate, err = access.New(cfg)
	return h, err
}

// Close takes the metrics back.
func (h *Handler) Close() { h.gate.Close() }

// ServeHTTP implements http.Handler.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h.gate.Serve(w, r, nil, h.answer)
}

func (h *Handler) answer(q *access.Request, refused error) *access.Reply {
	if refused == nil && q.Header.Get("Content-Encoding") == "gzip" {
		refused = inflate(q)
	}
	switch {
	case q.Header.Get(protocolHeader) == protocolCBOR:
		return h.answerCBOR(q, refused)
	case jsonrpc.Speaks(q.Request):
		return h.json.Answer(q, refused)
	}
	return h.query.Answer(q, refused)
}

// inflate undoes what clients do to a PutMetricData of more than 10 KiB.
func inflate(q *access.Request) error {
	r, err := gzip.NewReader(bytes.NewReader(q.Body))
	if err == nil {
		err = q.Decode(r, maxInflated)
	}
	if err != nil && !store.Is(err, store.KindUnavailable) {
		return invalid("The body is not gzip, or has more than %d bytes.", maxInflated)
	}
	return err
}

// word is the one table from the kinds of errors to CloudWatch's own codes.
func word(err error) *access.Error {
	e, ok := errors.AsType[*store.Error](err)
	switch {
	case !ok || e.Err == nil:
	case e.Kind == store.KindInvalid:
		return invalid("%v", e.Err)
	case e.Kind == store.KindTooLarge:
		return access.Errorf(http.StatusBadRequest, "LimitExceeded", "Cannot %s: %v.", e.Op, e.Err)
	}
	return nil
}

func invalid(format string, args ...any) *access.Error {
	return access.Errorf(http.StatusBadRequest, "InvalidParameterValue", format, args...)
}

func invalidCombination(format string, args ...any) *access.Error {
	return access.Errorf(http.StatusBadRequest, "InvalidParameterCombination", format, args...)
}

func notOffered(what string) *access.Error {
	return access.Errorf(http.StatusBadRequest, "ValidationError", "Cairn does not support %s.", what)
}

// authorize asks for the request's operation.
func authorize(q *access.Request, resource string, keys iam.Keys) error {
	return q.Authorize(iam.Request{Action: "cloudwatch:" + q.Operation, Resource: resource, Keys: keys})
}

var errToken = access.Errorf(http.StatusBadRequest, "InvalidNextToken", "The NextToken was not returned by this operation.")

// A token is a place in the caller's own account, so one that is made up shows nothing more.
func token(cursor []byte) string { return base64.RawURLEncoding.EncodeToString(cursor) }

func cursorOf(token string) ([]byte, error) {
	b, err := base64.RawURLEncoding.DecodeString(token)
	if err != nil {
		return nil, errToken
	}
	return b, nil
}
