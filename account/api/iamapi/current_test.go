package iamapi

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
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
