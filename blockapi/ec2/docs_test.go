package ec2

import (
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestDocumented holds docs/reference/compat-ec2.md to the actions that there are.
func TestDocumented(t *testing.T) {
	doc, err := os.ReadFile("../../docs/reference/compat-ec2.md")
	require.NoError(t, err)
	for action := range operations {
		require.Regexp(t, `(?m)^\|[^|]*\b`+regexp.QuoteMeta(action)+`\b[^|]*\|`, string(doc))
	}
}
