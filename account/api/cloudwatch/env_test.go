package cloudwatch

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/accesstest"
	"github.com/cairn-storage/cairn/account/api/access/jsonrpc"
	"github.com/cairn-storage/cairn/account/api/access/query"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/account/monitor"
	"github.com/cairn-storage/cairn/account/monitor/alarm"
	"github.com/cairn-storage/cairn/account/monitor/metric"
	"github.com/cairn-storage/cairn/account/table"
	"github.com/cairn-storage/cairn/store/memstore"
)

// noon is what the service's clock says: 1772366400.
var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

type env struct {
	iamtest.World
	t     testing.TB
	h     *Handler
	alice iamtest.Caller
	sent  []*alarm.Message
}

func newEnv(t testing.TB) *env {
	st, log := memstore.New(table.Machine{}), slog.New(slog.DiscardHandler)
	e := &env{World: iamtest.World{T: t, Names: st, IAM: iam.New(st, [32]byte{1})}, t: t}
	s, err := monitor.New(monitor.Config{Store: st, IAM: e.IAM, Targets: e, Region: "us-east-1", Now: func() time.Time { return noon }, Logger: log})
	require.NoError(t, err)
	e.h, err = New(access.Config{IAM: e.IAM, Region: "us-east-1", Logger: log}, s)
	require.NoError(t, err)
	t.Cleanup(e.h.Close)
	e.alice = e.Root("alice")
	return e
}

func (e *env) Check(_ context.Context, _, name string) error {
	if name != "hook" {
		return metric.Invalid("no such target")
	}
	return nil
}

func (e *env) Send(_ context.Context, _, _ string, m *alarm.Message) error {
	e.sent = append(e.sent, m)
	return nil
}

func (e *env) arn(name string) string {
	return alarm.ARN("us-east-1", e.Identity(e.alice).CanonicalID, name)
}

func (e *env) post(c iamtest.Caller, path, body string, headers ...string) *httptest.ResponseRecorder {
	if c.Token != "" {
		headers = append(headers, "X-Amz-Security-Token", c.Token)
	}
	return accesstest.Call(e.h, iam.Key{ID: c.AccessKey, Secret: c.Secret}, Service, "POST", path, body, headers...)
}

func (e *env) json(c iamtest.Caller, op, body string) *httptest.ResponseRecorder {
	return e.post(c, "/", body, "X-Amz-Target", target+"."+op, "x-amzn-query-mode", "true")
}

func (e *env) cbor(c iamtest.Caller, op string, body []byte) *httptest.ResponseRecorder {
	return e.post(c, "/service/"+target+"/operation/"+op, string(body), protocolHeader, protocolCBOR)
}

// protocols send an operation's input.
var protocols = map[string]func(e *env, c iamtest.Caller, op string, in any) *httptest.ResponseRecorder{
	"query": func(e *env, c iamtest.Caller, op string, in any) *httptest.ResponseRecorder {
		return e.post(c, "/", query.Form(op, in).Encode(), "Content-Type", "application/x-www-form-urlencoded")
	},
	"json": func(e *env, c iamtest.Caller, op string, in any) *httptest.ResponseRecorder {
		body, err := jsonrpc.Marshal(in)
		require.NoError(e.t, err)
		return e.json(c, op, string(body))
	},
	"cbor": func(e *env, c iamtest.Caller, op string, in any) *httptest.ResponseRecorder {
		body, err := encoding.Marshal(in)
		require.NoError(e.t, err)
		return e.cbor(c, op, body)
	},
}

// ok calls an operation in JSON as alice, and returns the answer.
func (e *env) ok(op, body string) string {
	e.t.Helper()
	w := e.json(e.alice, op, body)
	require.Equal(e.t, 200, w.Code, w.Body.String())
	return w.Body.String()
}

func okAs[T any](e *env, op, body string) (out T) {
	e.t.Helper()
	require.NoError(e.t, json.Unmarshal([]byte(e.ok(op, body)), &out))
	return out
}

// code returns that of the error in an answer in JSON or CBOR, as the query protocol has it.
func code(w *httptest.ResponseRecorder) string {
	if v := map[string][]string(w.Header())["x-amzn-query-error"]; len(v) > 0 {
		return v[0][:len(v[0])-len(";Sender")]
	}
	return ""
}

// high is the members of a PutMetricAlarm but for the name. Later ones of a name replace them.
const high = `"Namespace":"App","MetricName":"Load","Statistic":"Sum","Period":60,"EvaluationPeriods":1,"Threshold":0,"ComparisonOperator":"GreaterThanThreshold"`

// alarmWith returns the input of PutMetricAlarm, with members added or replaced.
func alarmWith(name, members string) string {
	in := map[string]any{"AlarmName": name}
	for _, part := range []string{high, members} {
		if err := json.Unmarshal([]byte("{"+part+"}"), &in); err != nil {
			panic(err)
		}
	}
	b, _ := json.Marshal(in)
	return string(b)
}
