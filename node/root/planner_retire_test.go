package root

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

func TestMissingDiskIsNotRetiredWhileItsPathWaits(t *testing.T) {
	c := startPlanned(t, 6)
	c.closed = []uint32{1}
	setPath := func(uuid []byte) {
		cmd := register("n1", "z1", 1, 2)
		cmd.GetRegister().Node.Paths = []*pb.DiskPath{{Path: "/disk", Expected: true, Uuid: uuid}}
		c.must(cmd, nil)
	}
	// No placement group names the disk.
	next := func() placement.AdminState {
		state, _ := c.p.nextState(c.view.Disk(1), nil, c.p.autoOut(nil))
		return state
	}
	setPath(c.view.Disk(1).Uuid)
	c.pass(12)
	require.Equal(t, []uint32{1}, c.disks(placement.DiskOut))
	require.Equal(t, placement.DiskOut, next())

	setPath([]byte("its replacement"))
	require.Equal(t, placement.DiskRetired, next())
}

func TestDiskIsNotRetiredWhileAJournalMayNeedIt(t *testing.T) {
	for _, end := range []string{"the journals can be read", "it is replaced"} {
		t.Run(end, func(t *testing.T) {
			c := startPlanned(t, 6)
			c.finalize()
			c.closed = []uint32{1}
			unreadable := errors.New("a journal cannot be read")
			c.p.life = t.Context()
			c.p.journals.check = func(context.Context) error { return unreadable }
			// No placement group names the disk. The second decision has the result of a check.
			next := func() (state placement.AdminState) {
				for range 2 {
					c.p.done.Wait()
					c.p.journals.next = time.Time{}
					state, _ = c.p.nextState(c.view.Disk(1), nil, c.p.autoOut(nil))
					if state == placement.DiskRetired {
						break
					}
				}
				c.p.done.Wait()
				return state
			}
			c.pass(12)
			require.Equal(t, []uint32{1}, c.disks(placement.DiskOut))
			require.Equal(t, placement.DiskOut, next())

			if end == "it is replaced" {
				require.NoError(t, c.MarkReplaced(t.Context(), 1))
				require.NoError(t, c.Sync(t.Context()))
			} else {
				unreadable = nil
			}
			require.Equal(t, placement.DiskRetired, next())
		})
	}
}

func TestDiskThatAnOperatorMarkedOutCanBeGivenUp(t *testing.T) {
	c := startPlanned(t, 6)
	c.finalize()
	out := &pb.SetDisk{Disk: 1, Admin: uint32(placement.DiskOut), Reason: "it rattles"}
	require.NoError(t, c.Propose(t.Context(), &pb.RootCommand{Cmd: &pb.RootCommand_SetDisk{SetDisk: out}}, nil))
	require.NoError(t, c.Sync(t.Context()))
	require.NoError(t, c.MarkReplaced(t.Context(), 1))
	require.NoError(t, c.Sync(t.Context()))
	require.Equal(t, replacedReason, c.view.Disk(1).Reason)
}

func TestDiskThatReturnedIsNotRetiredByAnEarlierDecision(t *testing.T) {
	c := startPlanned(t, 6)
	c.finalize()
	set := func(state placement.AdminState) {
		require.NoError(t, c.p.setDisk(t.Context(), c.view.Disk(1), state, RemovedReason))
		require.NoError(t, c.Sync(t.Context()))
	}
	set(placement.DiskOut)
	set(placement.DiskIn)
	set(placement.DiskRetired)
	require.Empty(t, c.disks(placement.DiskRetired))

	set(placement.DiskOut)
	set(placement.DiskRetired)
	require.Equal(t, []uint32{1}, c.disks(placement.DiskRetired))
}
