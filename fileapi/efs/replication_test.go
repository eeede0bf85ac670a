package efs

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/replica"
)

func TestReplication(t *testing.T) {
	e := newEnv(t)
	const all = "GET file-systems/replication-configurations"
	home, copied := e.create("home"), e.create("copy")
	fs := "file-systems/" + home + "/replication-configuration"
	require.Empty(t, e.do(200, all, "")["Replications"])
	e.refused(404, "ReplicationNotFound", all+"?FileSystemId="+home, "")
	e.refused(404, "ReplicationNotFound", "DELETE "+fs, "")
	e.refused(400, "ValidationException", "POST "+fs, `{"Destinations":[]}`)
	e.refused(400, "ValidationException", "POST "+fs, `{"Destinations":[{"Region":"eu-west-1"}]}`)
	e.refused(400, "UnsupportedAvailabilityZone", "POST "+fs, `{"Destinations":[{"AvailabilityZoneName":"a"}]}`)

	// A filesystem that is there must be unprotected.
	to := `{"Destinations":[{"Region":"us-east-1","FileSystemId":"` + copied + `"}]}`
	e.refused(409, "ConflictException", "POST "+fs, to)
	protection := "file-systems/" + copied + "/protection"
	e.refused(400, "BadRequest", "PUT "+protection, `{"ReplicationOverwriteProtection":"REPLICATING"}`)
	e.do(200, "PUT "+protection, `{"ReplicationOverwriteProtection":"DISABLED"}`)
	made := e.do(200, "POST "+fs, to)
	require.Equal(t, home, made["SourceFileSystemId"])
	status := func(doc map[string]any) map[string]any { return doc["Destinations"].([]any)[0].(map[string]any) }
	require.Equal(t, "ENABLING", status(made)["Status"])
	e.refused(409, "ReplicationAlreadyExists", "PUT "+protection, `{"ReplicationOverwriteProtection":"ENABLED"}`)
	e.refused(409, "FileSystemInUse", "DELETE file-systems/"+home, "")
	e.refused(409, "FileSystemInUse", "DELETE file-systems/"+copied, "")

	require.NoError(t, replica.New(e.files, e.mem, e.kms).Copy(t.Context(), "home", 1))
	for _, ask := range []string{all, all + "?FileSystemId=" + home, all + "?FileSystemId=" + copied} {
		l := e.do(200, ask, "")["Replications"].([]any)
		require.Len(t, l, 1)
		d := status(l[0].(map[string]any))
		require.Equal(t, []any{"ENABLED", copied}, []any{d["Status"], d["FileSystemId"]})
		require.NotZero(t, d["LastReplicatedTimestamp"])
	}
	describe := func(id string) any {
		l := e.do(200, "GET file-systems?FileSystemId="+id, "")["FileSystems"].([]any)
		return l[0].(map[string]any)["FileSystemProtection"].(map[string]any)["ReplicationOverwriteProtection"]
	}
	require.Equal(t, "REPLICATING", describe(copied))

	e.refused(400, "BadRequest", "DELETE "+fs+"?deletionMode=LOCAL_CONFIGURATION_ONLY", "")
	e.do(204, "DELETE "+fs, "")
	require.Empty(t, e.do(200, all, "")["Replications"])
	require.Equal(t, "ENABLED", describe(copied))
	e.do(204, "DELETE file-systems/"+home, "")
}
