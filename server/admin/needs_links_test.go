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

	t.Run("a denial on the instance holds for a disconnection", func(t *testing.T) {
		v := must(w.api.CreateVolume(t.Context(), client.CreateVolumeRequest{Name: "attached", SizeGiB: 1}))(t)
		w.root.query(t, "ec2", "AttachVolume", "VolumeId", v.ID, "InstanceId", "db1", "Device", "/dev/sdf").ok(t)
		for host, want := range map[string]bool{"db1": true, "db2": false} {
			u := w.root.newUser(t, allow("*"), deny("arn:aws:ec2:*:*:instance/"+host, "ec2:DetachVolume"))
			require.Equal(t, want, u.admin(t, "POST /v1/volumes/attached/disconnect").denied(t), host)
		}
	})
}
