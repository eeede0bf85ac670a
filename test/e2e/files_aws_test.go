package e2e

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// The aws command line makes a filesystem and an access point. Who mounts through that sees its
// directory, is its user, and may do what the filesystem's policy says.
func testFilesAWS(t *testing.T, c *testproc.Cluster, _, _ string) {
	aws := newAWS(t, c, "b1")
	var made struct{ FileSystemId, AccessPointId string }
	efs := func(args ...string) {
		t.Helper()
		out := aws.run(t, append([]string{"efs", "--output", "json"}, args...)...)
		if out != "" {
			require.NoError(t, json.Unmarshal([]byte(out), &made))
		}
	}
	efs("create-file-system", "--creation-token", "shared", "--tags", "Key=Name,Value=Shared")
	efs("create-access-point", "--file-system-id", made.FileSystemId, "--posix-user", "Uid=1000,Gid=100",
		"--root-directory", "Path=/web/www,CreationInfo={OwnerUid=1000,OwnerGid=100,Permissions=750}")
	through := mountAt(t, c, made.FileSystemId, t.TempDir(), "--accesspoint", made.AccessPointId)
	whole := mountAt(t, c, "shared", t.TempDir())

	// Another process may take the place of the one that was let in: it is the same mount.
	cairn := newTool(t, c, cairnBinary)
	cairn.env = append(cairn.env, "CAIRN_ADMIN="+c.Node("b1").Dir)
	cairn.run(t, "mount", made.FileSystemId, through, "--accesspoint", made.AccessPointId, "--reconnect")

	writeFile(t, filepath.Join(through, "new"), 1<<20)
	requireSame(t, filepath.Join(whole, "web", "www"), through)
	info, err := os.Stat(filepath.Join(whole, "web", "www", "new"))
	require.NoError(t, err)
	require.EqualValues(t, []uint32{1000, 100}, []uint32{info.Sys().(*syscall.Stat_t).Uid, info.Sys().(*syscall.Stat_t).Gid})
	require.NoError(t, os.WriteFile(filepath.Join(whole, "web", "www", "secret"), []byte("secret"), 0o600))
	_, err = os.ReadFile(filepath.Join(through, "secret"))
	require.ErrorIs(t, err, syscall.EACCES, "root is user 1000 here")

	efs("put-file-system-policy", "--file-system-id", made.FileSystemId, "--policy",
		`{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":{"AWS":"*"},"Action":"elasticfilesystem:ClientWrite"}]}`)
	reader := mountAt(t, c, "shared", t.TempDir(), "--accesspoint", made.AccessPointId)
	got, err := os.ReadFile(filepath.Join(reader, "new"))
	require.NoError(t, err)
	require.Len(t, got, 1<<20)
	require.ErrorIs(t, os.Remove(filepath.Join(reader, "new")), syscall.EROFS)
	require.Eventually(t, func() bool { return errors.Is(os.Chmod(filepath.Join(whole, "web"), 0o750), syscall.EROFS) },
		toolTime(), 100*time.Millisecond, "so is a mount that was there before")

	efs("put-lifecycle-configuration", "--file-system-id", made.FileSystemId, "--lifecycle-policies", "TransitionToIA=AFTER_30_DAYS", "TransitionToPrimaryStorageClass=AFTER_1_ACCESS")
	require.Contains(t, aws.run(t, "efs", "describe-lifecycle-configuration", "--file-system-id", made.FileSystemId), "AFTER_30_DAYS")

	_, said, err := aws.try(t, "efs", "delete-file-system", "--file-system-id", made.FileSystemId)
	require.Error(t, err)
	require.Contains(t, said, "FileSystemInUse")
}
