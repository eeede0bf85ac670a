package config

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMemoryAsPeopleTypeIt(t *testing.T) {
	for _, text := range []string{"4GiB", "4Gi", "4g", "4 GB", "4096MiB", "4294967296"} {
		c := Config{Memory: text}
		require.Equal(t, Budgets{S3Requests: 4096, Transfers: 64 * mib, Bodies: 512 * mib, Selects: 512 * mib, Volumes: 256 * mib, NBD: 512 * mib}, c.Budgets(), text)
	}
	for _, text := range []string{"512", "100MiB", "-1g", "much"} {
		c := Config{Memory: text}
		require.ErrorContains(t, c.Validate(), "at least 512MiB", text)
	}
}
