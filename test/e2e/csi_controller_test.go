package e2e

import (
	"testing"

	spec "github.com/container-storage-interface/spec/lib/go/csi"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"

	"github.com/cairn-storage/cairn/client"
)

func TestCSIController(t *testing.T) {
	c := startCSI(t)
	ctx := t.Context()
	type values = map[string]string
	sized := func(gib int64, parameters ...string) *claim {
		x := newClaim("", readWriteOnce, parameters...)
		x.bytes = gib << 30
		return x
	}
	expand := func(x *claim, gib int64) error {
		_, err := c.controller.ControllerExpandVolume(ctx, &spec.ControllerExpandVolumeRequest{
			VolumeId: x.id, CapacityRange: &spec.CapacityRange{RequiredBytes: gib << 30}, VolumeCapability: x.capability,
		})
		return err
	}
	modify := func(x *claim, to values) error {
		_, err := c.controller.ControllerModifyVolume(ctx, &spec.ControllerModifyVolumeRequest{VolumeId: x.id, MutableParameters: to})
		return err
	}
	requireVolume := func(t *testing.T, x *claim, typeName string, iops uint64) {
		t.Helper()
		v, err := c.admin.GetVolume(ctx, x.name)
		require.NoError(t, err)
		require.Equal(t, typeName, v.Type)
		require.Equal(t, iops, v.IOPS)
	}

	t.Run("IOPSFollowTheSize", func(t *testing.T) {
		x := c.provision(t, sized(10, "iopsPerGB", "50"))
		requireVolume(t, c.provision(t, x), "gp3", 3000)
		require.NoError(t, expand(x, 100))
		requireVolume(t, x, "gp3", 5000)
		require.NoError(t, modify(x, values{"iops": "4000"}))
		require.NoError(t, expand(x, 101))
		requireVolume(t, x, "gp3", 4000)

		source := c.provision(t, sized(4, "type", "io1", "iopsPerGB", "9999"))
		requireVolume(t, source, "io1", 200)
		requireVolume(t, c.provision(t, sized(8, "iopsPerGB", "20").cloneOf(source)), "io1", 160)
		requireVolume(t, c.provision(t, sized(161, "iopsPerGB", "4000000000")), "gp3", 80_000)
		requireCode(t, sized(1, "type", "gp2", "iopsPerGB", "3").create(ctx, c.controller), codes.InvalidArgument, "takes no iopsPerGB")
		requireCode(t, sized(1, "iops", "3000", "iopsPerGB", "3").create(ctx, c.controller), codes.InvalidArgument, "remove one")
	})

	t.Run("AttributesOverrideTheStorageClass", func(t *testing.T) {
		x := sized(1, "iopsPerGB", "50", "throughput", "200")
		for range 2 {
			_, err := c.controller.CreateVolume(ctx, &spec.CreateVolumeRequest{
				Name: x.name, Parameters: x.parameters, MutableParameters: values{"type": "unlimited"}, VolumeCapabilities: []*spec.VolumeCapability{x.capability},
			})
			require.NoError(t, err)
		}
		requireVolume(t, x, "unlimited", 0)
	})

	t.Run("Limits", func(t *testing.T) {
		x := c.provision(t, sized(10))
		requireCode(t, modify(x, values{"iops": "6000"}), codes.InvalidArgument, "3000 to 5000 IOPS")
		requireCode(t, modify(x, values{"encrypted": "true"}), codes.InvalidArgument, "use type, iops, throughput")
		for range 5 { // retries do not count
			require.NoError(t, modify(x, values{"iops": "4000", "throughput": "200"}))
		}
		for gib := range int64(3) {
			require.NoError(t, expand(x, 11+gib))
		}
		requireCode(t, expand(x, 14), codes.Aborted, "four modifications may begin in 24 hours")
		require.NoError(t, modify(x, values{"type": "unlimited"}))
		require.NoError(t, expand(x, 14))

		requireCode(t, sized(1, "type", "st1").create(ctx, c.controller), codes.OutOfRange, "125 to 16384 GiB")
		requireCode(t, expand(c.provision(t, sized(1, "type", "standard")), 1025), codes.OutOfRange, "1 to 1024 GiB")
		requireCode(t, expand(&claim{id: "files/home"}, 2), codes.InvalidArgument, "only mounts")
	})

	t.Run("OneVolumeForAName", func(t *testing.T) {
		classes := [][]string{{}, {"kind", "filesystem"}, {"kind", "access-point", "filesystem", "one"}, {"kind", "access-point", "filesystem", "two"}}
		for i, class := range classes {
			first := c.provision(t, sized(1, class...))
			for j, other := range classes {
				x := sized(1, other...)
				x.name = first.name
				if i != j {
					requireCode(t, x.create(ctx, c.controller), codes.AlreadyExists, first.id)
				}
			}
		}
	})

	t.Run("OtherKeyOrThroughput", func(t *testing.T) {
		for _, alias := range []string{"alias/one", "alias/two"} {
			_, err := c.admin.CreateKMSKey(ctx, "", client.CreateKMSKeyRequest{Alias: alias})
			require.NoError(t, err)
		}
		for _, kind := range []string{"block", "filesystem"} {
			x := c.provision(t, sized(1, "kind", kind, "key", "alias/one", "throughput", "200"))
			c.provision(t, x)
			requireCode(t, sized(1, "kind", kind, "key", "alias/none").cloneOf(x).create(ctx, c.controller), codes.InvalidArgument, "alias/none")
			x.parameters["throughput"] = "300"
			requireCode(t, x.create(ctx, c.controller), codes.AlreadyExists, "throughput")
			x.parameters["key"] = "alias/two"
			requireCode(t, x.create(ctx, c.controller), codes.AlreadyExists, "key")
		}
	})

	t.Run("TakenNames", func(t *testing.T) {
		block := c.provision(t, sized(1))
		files := c.provision(t, sized(1, "kind", "filesystem"))
		snapshot := func(of, namedAfter *claim) error {
			_, err := c.controller.CreateSnapshot(ctx, &spec.CreateSnapshotRequest{Name: "snapshot-of-" + namedAfter.name, SourceVolumeId: of.id})
			return err
		}
		c.snapshot(t, block)
		c.snapshot(t, files)
		requireCode(t, snapshot(files, block), codes.AlreadyExists, block.id)
		requireCode(t, snapshot(block, files), codes.AlreadyExists, files.id)

		require.NoError(t, c.admin.DeleteSnapshot(ctx, block.name+"@snapshot-of-"+block.name, client.DeleteSnapshotOptions{KeepDays: 1}))
		requireCode(t, snapshot(block, block), codes.AlreadyExists, "recycle bin")
		binned := c.provision(t, sized(1))
		require.NoError(t, c.admin.DeleteVolume(ctx, binned.name, client.DeleteVolumeOptions{KeepDays: 1}))
		requireCode(t, binned.create(ctx, c.controller), codes.AlreadyExists, "recycle bin")
	})
}
