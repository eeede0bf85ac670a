package raftgroup

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/stretchr/testify/require"
)

func TestADamagedTableIsNamedWithAdvice(t *testing.T) {
	c := newCluster(t, 1)
	defer c.close()
	n, dir := c.nodes[0], filepath.Join(t.TempDir(), "meta")
	n.tweak = func(o *Options) { o.Dir, o.FS = dir, nil }
	c.startAll()
	c.add1(NewSession(1), "a")
	c.stop(n)
	tables, err := filepath.Glob(filepath.Join(dir, "*.sst"))
	require.NoError(t, err)
	require.Len(t, tables, 1)
	data, err := os.ReadFile(tables[0])
	require.NoError(t, err)
	data[10] ^= 0xff
	require.NoError(t, os.WriteFile(tables[0], data, 0o600))

	c.startHost(n)
	_, err = n.Start(GroupConfig{ID: testGroup}, &counters{})
	require.ErrorContains(t, err, tables[0]+" is damaged")
	require.ErrorContains(t, err, damagedHint)
	require.NotContains(t, err.Error(), "carrier")
	require.True(t, pebble.IsCorruptionError(err), "a damaged replica is quarantined by this mark")
}
