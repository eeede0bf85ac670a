package filebucket_test

import (
	"crypto/rand"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/server/filebucket"
)

func TestConsoleUploadsAreNotListed(t *testing.T) {
	e := newEnv(t)
	sub := e.mkdir(e.dir, "sub")
	for range 7 { // more than a page
		e.write(e.dir, filebucket.TemporaryPrefix+rand.Text(), "half", 0)
		e.write(sub, filebucket.TemporaryPrefix+rand.Text(), "half", 0)
	}
	e.write(e.dir, ".upload-notes", "whole", 0)
	object := "sub/" + filebucket.TemporaryPrefix + rand.Text()
	e.put(object, "whole")
	require.Equal(t, []string{".upload-notes", "sub/", object}, e.keys("", ""))
	require.Equal(t, []string{".upload-notes", "sub/"}, e.keys("", "/"))
}

func TestAbandonedConsoleUploadsAreListed(t *testing.T) {
	e := newEnv(t)
	key := filebucket.TemporaryPrefix + rand.Text()
	e.write(e.dir, key, "half", 0)
	file, err := e.fs.Lookup(t.Context(), &alice, e.dir, key)
	require.NoError(t, err)
	written := time.Now().Add(-2 * filebucket.TemporaryLife)
	_, err = e.fs.SetAttr(t.Context(), &machine.SetAttr{Ino: file.Ino, Set: machine.SetMtime, Mtime: written.UnixNano()})
	require.NoError(t, err)
	require.NoError(t, e.fs.Sync(t.Context()))
	require.Equal(t, []string{key}, e.keys("", ""))
}
