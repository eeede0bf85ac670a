package targets_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/internal/egress"
	"github.com/cairn-storage/cairn/objectapi/targets"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

func newRegistry() (*targets.Registry, *memstore.Store) {
	st := memstore.New()
	return targets.New(st, kms.New(st, [32]byte{1}), &egress.Guard{}), st
}

var hook = targets.Spec{
	Name: "hook", Kind: targets.Webhook, URL: "https://example.com/planted-path?planted-query",
	Secrets: map[string]string{targets.Token: "planted-token"},
}

func TestLifeOfATarget(t *testing.T) {
	r, _ := newRegistry()
	ctx := t.Context()
	first, err := r.Add(ctx, "alice", hook, false)
	require.NoError(t, err)
	_, err = r.Add(ctx, "alice", hook, false)
	require.True(t, store.Is(err, store.KindExists))
	_, err = r.Open(ctx, "bob", "hook")
	require.True(t, store.Is(err, store.KindNotFound))

	_, err = r.Add(ctx, "alice", targets.Spec{Name: "hook", Kind: targets.MQTT, URL: "mqtts://broker/a/b"}, true)
	require.NoError(t, err)
	got, err := r.Open(ctx, "alice", "hook")
	require.NoError(t, err)
	require.NotEqual(t, first.Revision, got.Revision)
	require.Equal(t, "broker:8883", got.HostPort())
	require.NotNil(t, got.TLS())
	require.Empty(t, got.Secret(targets.Token))

	require.NoError(t, r.Remove(ctx, "alice", "hook"))
	list, err := r.List(ctx, "")
	require.NoError(t, err)
	require.Empty(t, list)
}

func TestSecretsStandNowhere(t *testing.T) {
	r, st := newRegistry()
	ctx := t.Context()
	_, err := r.Add(ctx, "alice", hook, false)
	require.NoError(t, err)
	got, err := r.Open(ctx, "alice", "hook")
	require.NoError(t, err)
	require.Equal(t, "planted-token", got.Secret(targets.Token))
	require.Equal(t, hook.URL, got.URL().String())

	list, err := r.List(ctx, "alice")
	require.NoError(t, err)
	row, err := st.ReadName(ctx, store.NameTarget, "alice/hook")
	require.NoError(t, err)
	echo := got.Scrub(fmt.Errorf("%s refused planted-token: %w", hook.URL, context.Canceled))
	require.ErrorIs(t, echo, context.Canceled)
	require.NotContains(t, fmt.Sprintf("%+v %+v %s %v", list, got, row.Attrs, echo), "planted")

	row.Name, row.Owner = "bob/hook", "bob"
	_, err = st.CreateName(ctx, row)
	require.NoError(t, err)
	_, err = r.Open(ctx, "bob", "hook")
	require.Equal(t, kms.ReasonSealed, store.ReasonOf(err), "a row that was copied opens nothing")
}

func TestWrongTargetsAreRefused(t *testing.T) {
	r, _ := newRegistry()
	for want, s := range map[string]targets.Spec{
		"not one of":               {Name: "t", Kind: "smtp", URL: "smtp://host"},
		"a name must have":         {Name: "a/b", Kind: targets.Webhook, URL: "http://host"},
		"malformed":                {Name: "t", Kind: targets.Webhook, URL: "http://planted\x00"},
		"scheme":                   {Name: "t", Kind: targets.Webhook, URL: "file://host/planted"},
		"as secrets":               {Name: "t", Kind: targets.Redis, URL: "redis://:planted@host?key=k"},
		"path":                     {Name: "t", Kind: targets.NATS, URL: "nats://host/a.*"},
		"option key":               {Name: "t", Kind: targets.Redis, URL: "redis://host"},
		"unknown option":           {Name: "t", Kind: targets.Redis, URL: "redis://host?key=k&password=planted"},
		"accepts only the secrets": {Name: "t", Kind: targets.MQTT, URL: "mqtt://host/t", Secrets: map[string]string{"planted": "x"}},
		"given together":           {Name: "t", Kind: targets.S3, URL: "http://host", Secrets: map[string]string{targets.SecretKey: "planted"}},
		"control":                  {Name: "t", Kind: targets.Webhook, URL: "http://host", Secrets: map[string]string{targets.Token: "planted\r\n"}},
		"require TLS":              {Name: "t", Kind: targets.Webhook, URL: "http://host", CA: "x"},
		"PEM":                      {Name: "t", Kind: targets.Webhook, URL: "https://host", CA: "x"},
	} {
		_, err := r.Add(t.Context(), "alice", s, false)
		require.True(t, store.Is(err, store.KindInvalid), want)
		require.ErrorContains(t, err, want)
		require.NotContains(t, err.Error(), "planted")
	}
}
