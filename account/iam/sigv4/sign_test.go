package sigv4

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// What is signed here passes the verification that AWS's examples pass, and no
// longer when it was changed.
func TestSigned(t *testing.T) {
	r := newRequest(t, "POST", "node:7000", "/session?filesystem=a%20b&client=0a")
	AccessKey{ID: accessKey, Secret: secret}.Sign(r, "us-east-1", "s3", at)
	_, err := verify(r)
	require.NoError(t, err)
	r.Query[0].Value = "c"
	_, err = verify(r)
	require.ErrorContains(t, err, "SignatureDoesNotMatch")
}
