package iamapi

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func TestVersionIDsAreNotIssuedAgainAfterARecovery(t *testing.T) {
	const document = `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"s3:*","Resource":"*"}}`
	c := newClient(t)
	arn := c.do("CreatePolicy", "PolicyName=p", "PolicyDocument="+document).get("Arn")
	add := func() string {
		return c.do("CreatePolicyVersion", "PolicyArn="+arn, "PolicyDocument="+document).get("VersionId")
	}
	require.Equal(t, "v2", add())
	c.IAM.Generation = func() store.Era { return 1 }
	require.Equal(t, "v1000001", add())
	c.do("DeletePolicyVersion", "PolicyArn="+arn, "VersionId=v1000001")
	require.Equal(t, "v1000002", add())
	require.Equal(t, []string{"v1000002", "v2", "v1"}, c.do("ListPolicyVersions", "PolicyArn="+arn).all("VersionId"))
}
