package iamapi

import (
	"context"
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/federation"
)

// The gateway authenticates the request, and only then learns of a change.
func TestAChangeIsDecidedByCurrentCredentials(t *testing.T) {
	const admin = "PolicyArn=arn:aws:iam::aws:policy/AdministratorAccess"
	for name, revoke := range map[string]func(root client, key string){
		"key":    func(root client, key string) { root.do("DeleteAccessKey", "UserName=ann", "AccessKeyId="+key) },
		"policy": func(root client, _ string) { root.do("DetachUserPolicy", "UserName=ann", admin) },
	} {
		t.Run(name, func(t *testing.T) {
			c := newClient(t)
			c.do("CreateUser", "UserName=ann")
			c.do("AttachUserPolicy", "UserName=ann", admin)
			user := c.login("ann").gateway(c.Names)
			user.do("CreateUser", "UserName=bob")
			key := user.Identity(user.caller).AccessKey
			user.IAM.Sync = func(context.Context) error {
				revoke(c, key)
				return nil
			}
			user.fails("AccessDenied", "CreateAccessKey", "UserName=bob")
			require.Empty(t, c.do("ListAccessKeys", "UserName=bob").all("AccessKeyId"))
		})
	}
}

func TestEveryChangeConfirmsItsCaller(t *testing.T) {
	c := newClient(t)
	api, err := New(access.Config{IAM: c.IAM, Region: "us-east-1", Logger: slog.New(slog.DiscardHandler)}, c.Names, federation.New(c.Names).Operations())
	require.NoError(t, err)
	t.Cleanup(api.Close)
	c.api = api
	c.do("CreateUser", "UserName=ann")
	c.do("AttachUserPolicy", "UserName=ann", "PolicyArn=arn:aws:iam::aws:policy/AdministratorAccess")
	user := c.login("ann")
	key := user.Identity(user.caller).AccessKey
	c.IAM.Sync = func(ctx context.Context) error { return c.IAM.RemoveKey(ctx, key) }
	user.do("ListOpenIDConnectProviders")
	user.fails("AccessDenied", "CreateOpenIDConnectProvider", "Url=https://idp.example")
	require.Empty(t, c.do("ListOpenIDConnectProviders").all("Arn"))
}
