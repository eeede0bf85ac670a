package console

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRangesWithHiddenBoundsHaveNoMoveButton(t *testing.T) {
	c := start(t, oneNode...)
	c.root.act(t, "/new/bucket", "name", "photos")
	c.root.act(t, "/operations/metadata/split", "name", "photos", "key", "private")
	const page, move = "/operations/metadata?name=photos", "metadata/move"
	require.Contains(t, c.root.see(t, page).body, move)

	c.root.act(t, "/buckets/photos/policy", "policy",
		`{"Statement": [{"Effect": "Deny", "Principal": "*", "Action": "s3:ListBucket", "Resource": "arn:aws:s3:::photos"}]}`)

	hidden := c.root.see(t, page)
	require.Contains(t, hidden.text(), "(hidden)")
	require.NotContains(t, hidden.body, move)
}
