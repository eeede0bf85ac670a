package sts_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/store"
)

func noQuorum(context.Context) error {
	return store.Errorf(store.KindUnavailable, "read names", "no leader")
}

func TestARevokedKeyAssumesNoRole(t *testing.T) {
	e := newEnv(t)
	role := e.Role("acme", "", all)
	user := e.User("acme", all)
	e.IAM.Sync = func(ctx context.Context) error { return e.IAM.RemoveKey(ctx, user.AccessKey) }
	e.is("AccessDenied", e.assume(user, role))
}

func TestUnconfirmedSessionsEndWithTheirKey(t *testing.T) {
	e := newEnv(t)
	role := e.Role("acme", "", all)
	user := e.User("acme", all)
	confirmed := e.is("", e.assume(user, role)).caller()

	e.IAM.Sync = noQuorum
	first := e.is("", e.assume(user, role)).caller()
	chained := e.is("", e.assume(first, role)).caller()
	renewed := e.is("", e.assume(confirmed, role)).caller()
	e.is("", e.call(chained, "GetCallerIdentity"))

	e.IAM.Sync = nil
	require.NoError(t, e.IAM.RemoveKey(t.Context(), user.AccessKey))
	e.is("InvalidClientTokenId", e.call(first, "GetCallerIdentity"))
	e.is("InvalidClientTokenId", e.call(chained, "GetCallerIdentity"))
	e.is("", e.call(confirmed, "GetCallerIdentity"))
	e.is("", e.call(renewed, "GetCallerIdentity"))
}

func TestUnconfirmedSessionsDoNotReturnWithTheirKey(t *testing.T) {
	e := newEnv(t)
	user := e.User("acme", all)
	e.IAM.Sync = noQuorum
	session := e.is("", e.assume(user, e.Role("acme", "", all))).caller()

	row, err := e.Names.ReadName(t.Context(), store.NameAccessKey, user.AccessKey)
	require.NoError(t, err)
	key, err := iam.DecodeKey(row)
	require.NoError(t, err)
	e.IAM.SwitchKey(&key, true)
	e.IAM.SwitchKey(&key, false)
	row.Attrs = iam.Encode(key)
	_, err = e.Names.UpdateName(t.Context(), row)
	require.NoError(t, err)

	e.is("", e.call(user, "GetCallerIdentity"))
	e.is("InvalidClientTokenId", e.call(session, "GetCallerIdentity"))
}
