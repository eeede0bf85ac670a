package admin_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
)

func TestBothEndsOfALinkAreChecked(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.furnish(t, "root")

	t.Run("a denial on the source holds for the replica", func(t *testing.T) {
		source := must(w.api.GetFilesystem(t.Context(), "of-root"))(t)
		w.root.admin(t, "POST /v1/files/of-root/replication", object{"to": "replica"}).ok(t)
		u := w.root.newUser(t, allow("*"), deny("arn:aws:elasticfilesystem:*:*:file-system/"+source.ID, "elasticfilesystem:DeleteReplicationConfiguration"))
		require.True(t, u.admin(t, "DELETE /v1/files/of-root/replication").denied(t))
		require.True(t, u.admin(t, "DELETE /v1/files/replica/replication").denied(t))
		w.root.newUser(t, allow("*")).admin(t, "DELETE /v1/files/replica/replication").ok(t)
	})

	t.Run("deleting a replica ends its replication", func(t *testing.T) {
		source := newFilesystem(t, w, "test", nil)
		w.root.admin(t, "POST /v1/files/"+source.id+"/replication", object{"to": "doomed"}).ok(t)
		replica := must(w.api.GetFilesystem(t.Context(), "doomed"))(t)
		u := w.root.newUser(t, allow("*"), deny(source.arn, "elasticfilesystem:DeleteReplicationConfiguration"))
		require.True(t, u.admin(t, "DELETE /v1/files/doomed").denied(t))
		require.True(t, u.efs(t, "DELETE", "file-systems/"+replica.ID).denied(t))
		u.admin(t, "DELETE /v1/files/"+newFilesystem(t, w, "test", nil).id).ok(t)
	})

	t.Run("a protected filesystem becomes a replica only for those who may unprotect it", func(t *testing.T) {
		source := newFilesystem(t, w, "test", nil)
		target := must(w.api.CreateFilesystem(t.Context(), client.CreateFilesystemRequest{Name: source.name + "-replica"}))(t)
		u := w.root.newUser(t, allow("*"), deny("*", "elasticfilesystem:UpdateFileSystemProtection"))
		route := "POST /v1/files/" + source.id + "/replication"
		require.True(t, u.admin(t, route, object{"to": target.Name}).denied(t))
		require.True(t, u.efs(t, "POST", "file-systems/"+source.id+"/replication-configuration", object{"Destinations": []object{{}}}).denied(t))
		w.root.efs(t, "PUT", "file-systems/"+target.ID+"/protection", object{"ReplicationOverwriteProtection": "DISABLED"}).ok(t)
		u.admin(t, route, object{"to": target.Name}).ok(t)
	})

	t.Run("a denial on the instance holds for a disconnection", func(t *testing.T) {
		v := must(w.api.CreateVolume(t.Context(), client.CreateVolumeRequest{Name: "attached", SizeGiB: 1}))(t)
		w.root.query(t, "ec2", "AttachVolume", "VolumeId", v.ID, "InstanceId", "db1", "Device", "/dev/sdf").ok(t)
		for host, want := range map[string]bool{"db1": true, "db2": false} {
			u := w.root.newUser(t, allow("*"), deny("arn:aws:ec2:*:*:instance/"+host, "ec2:DetachVolume"))
			require.Equal(t, want, u.admin(t, "POST /v1/volumes/attached/disconnect").denied(t), host)
		}
	})
}
