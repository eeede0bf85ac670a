package disk

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/diskfs/memfs"
)

func TestDirectoryOfANewDiskOutlivesThePower(t *testing.T) {
	fs := vfs.NewCrashableMem()
	require.NoError(t, NewVolume(memfs.New(), fs, "/srv/cairn/disk/").Format(testID))
	_, err := fs.CrashClone(vfs.CrashCloneCfg{}).Stat("/srv/cairn/disk/index")
	require.NoError(t, err)
}
