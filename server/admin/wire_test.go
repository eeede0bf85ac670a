package admin

import (
	"bytes"
	"encoding/json"
	"math"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/audit/history"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/analyzer"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/backup"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/recovery"
	"github.com/cairn-storage/cairn/node/topology"
	"github.com/cairn-storage/cairn/objectapi/lifecycle"
	"github.com/cairn-storage/cairn/server/manage"
	"github.com/cairn-storage/cairn/store"
)

// populate gives every pointer, slice and map below v one element. With scalars, it
// also sets every other field to a value that needs the full width of its type.
// parents holds the enclosing struct types, to end the recursion of recursive types.
func populate(v reflect.Value, scalars bool, parents ...reflect.Type) {
	switch t := v.Type(); {
	case t == reflect.TypeFor[time.Time]():
		if scalars {
			v.Set(reflect.ValueOf(time.Unix(1e9, 1).UTC()))
		}
	case t == reflect.TypeFor[json.RawMessage]():
		v.SetBytes([]byte(`{"raw":1}`))
	case t.Kind() == reflect.Struct:
		for f, field := range v.Fields() {
			if (f.IsExported() || f.Anonymous) && f.Tag.Get("json") != "-" {
				populate(field, scalars, append(parents, t)...)
			}
		}
	case t.Kind() == reflect.Pointer:
		if !slices.Contains(parents, t.Elem()) {
			v.Set(reflect.New(t.Elem()))
			populate(v.Elem(), scalars, parents...)
		}
	case t.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(t, 1, 1))
		fallthrough
	case t.Kind() == reflect.Array:
		populate(v.Index(0), scalars, parents...)
	case t.Kind() == reflect.Map:
		key, value := reflect.New(t.Key()).Elem(), reflect.New(t.Elem()).Elem()
		populate(key, scalars, parents...)
		populate(value, scalars, parents...)
		v.Set(reflect.MakeMap(t))
		v.SetMapIndex(key, value)
	case !scalars, t.Kind() == reflect.Func, t.Kind() == reflect.Interface:
	case t.Kind() == reflect.String:
		v.SetString("x")
	case t.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.CanInt():
		v.SetInt(math.MinInt64 >> (64 - t.Bits()))
	case v.CanUint():
		v.SetUint(math.MaxUint64 >> (64 - t.Bits()))
	case v.CanFloat():
		v.SetFloat(math.Pi)
	default:
		panic("populate does not support " + t.String())
	}
}

// requireDecodes checks that the JSON of a populated from survives a trip through to,
// byte for byte. The pass without scalars finds differences in omitempty.
func requireDecodes(t *testing.T, from, to reflect.Type) {
	t.Helper()
	for _, scalars := range []bool{true, false} {
		sent := reflect.New(from)
		populate(sent.Elem(), scalars)
		want, err := json.Marshal(sent.Interface())
		require.NoError(t, err)

		received := reflect.New(to).Interface()
		d := json.NewDecoder(bytes.NewReader(want))
		d.DisallowUnknownFields()
		require.NoError(t, d.Decode(received), "%s into %s", from, to)
		got, err := json.Marshal(received)
		require.NoError(t, err)
		require.Equal(t, string(want), string(got), "%s into %s", from, to)
	}
}

// TestClientTypesMatchEngineTypes covers the bodies for which the handlers do not use
// the client's types. If it fails, make the same change to the type in client.
func TestClientTypesMatchEngineTypes(t *testing.T) {
	for _, pair := range [][2]any{
		{health.Status{}, client.Status{}},
		{health.CheckResult{}, client.CheckResult{}},
		{health.Scrub{}, client.DiskScrub{}},
		{health.MetadataScrub{}, client.MetadataScrub{}},
		{topology.Change{}, client.TopologyChange{}},
		{topology.Plan{}, client.Plan{}},
		{topology.Progress{}, client.PlanProgress{}},
		{topology.Outage{}, client.Outage{}},
		{topology.StopCheck{}, client.StopCheck{}},
		{recovery.Request{}, client.RecoveryRequest{}},
		{recovery.Plan{}, client.RecoveryPlan{}},
		{backup.Object{}, client.BackupObject{}},
		{backup.Manifest{}, client.BackupManifest{}},
		{CheckResult{}, client.RestoreCheck{}},
		{iam.Quota{}, client.Quota{}},
		{analyzer.Report{}, client.AccessReport{}},
		{analyzer.Explanation{}, client.AccessExplanation{}},
		{history.Page{}, client.AuditPage{}},
		{lifecycle.Status{}, client.LifecycleStatus{}},
		{lifecycle.Page{}, client.LifecyclePreview{}},
		{manage.LifecyclePreview{}, client.LifecyclePreviewRequest{}},
		{manage.TargetRequest{}, client.CreateTargetRequest{}},
	} {
		server, public := reflect.TypeOf(pair[0]), reflect.TypeOf(pair[1])
		t.Run(public.Name(), func(t *testing.T) {
			requireDecodes(t, server, public)
			requireDecodes(t, public, server)
		})
	}
}

// The server decodes these updates into larger types.
func TestClientUpdatesFitServerTypes(t *testing.T) {
	requireDecodes(t, reflect.TypeFor[iam.Quota](), reflect.TypeFor[client.QuotaUpdate]())
	requireDecodes(t, reflect.TypeFor[client.VolumeUpdate](), reflect.TypeFor[client.CreateVolumeRequest]())
}

func TestClientConstantsMatchEngine(t *testing.T) {
	require.EqualValues(t, machine.ChunkSize, client.ChunkSize)
	require.EqualValues(t, machine.BlockSize, client.BlockSize)
	for k := range math.MaxUint8 {
		require.Equal(t, store.ErrKind(k).String(), client.Kind(k).String())
	}
	require.Equal(t,
		[]health.Verdict{health.Healthy, health.Degraded, health.Unavailable, health.Forming},
		convert[health.Verdict](client.VerdictHealthy, client.VerdictDegraded, client.VerdictUnavailable, client.VerdictForming))
	require.Equal(t,
		[]health.Severity{health.Info, health.Warning, health.Critical},
		convert[health.Severity](client.SeverityInfo, client.SeverityWarning, client.SeverityCritical))
}

func convert[To, From ~string](values ...From) (out []To) {
	for _, v := range values {
		out = append(out, To(v))
	}
	return out
}
