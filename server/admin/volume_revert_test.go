package admin_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPoliciesGovernRevertsAndUnlimitedVolumes(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	own := w.furnish(t, "root")

	for action, denied := range map[string]bool{"ec2:ClientWrite": true, "ec2:CreateSnapshot": true, "ebs:GetSnapshotBlock": true, "ec2:DeleteVolume": false} {
		u := w.root.newUser(t, allow("*"), deny("*", action))
		r := u.admin(t, "POST /v1/volumes/"+own.volume+"/revert", object{"snapshot": own.snapshot})
		require.Equal(t, denied, r.denied(t), action)
	}
	for _, key := range []string{"ec2:VolumeIops", "ec2:VolumeThroughput"} {
		u := w.root.newUser(t, allow("*"), denyIf("ec2:*", "NumericGreaterThan", key, "5000"))
		u.admin(t, "POST /v1/volumes", object{"size_gib": 1}).ok(t)
		require.True(t, u.admin(t, "POST /v1/volumes", object{"size_gib": 1, "type": "unlimited"}).denied(t), key)
		require.True(t, u.admin(t, "PATCH /v1/volumes/"+own.volume, object{"type": "unlimited"}).denied(t), key)
	}
}
