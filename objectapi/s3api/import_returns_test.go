package s3api

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestMigrationNotesTheObjectsThatItBringsBack(t *testing.T) {
	m := newMigration(t)
	m.old.bucket("bkt")
	m.old.must(put, "/bkt/deleted", "theirs")
	time.Sleep(1100 * time.Millisecond) // runs record whole seconds
	m.run()
	require.Empty(t, m.findings)
	m.new.must(http.MethodDelete, "/bkt/deleted", "")
	m.old.must(put, "/bkt/added", "theirs")
	for _, m.dryRun = range []bool{true, false} {
		require.Equal(t, [3]int64{2, 0, 0}, m.run())
		require.Len(t, m.findings, 1)
		require.Regexp(t, `^1 versions.*"deleted"`, m.findings[0].Problem)
		require.Empty(t, m.omissions())
	}
}
