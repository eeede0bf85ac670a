package nemesis

import (
	"context"
	"errors"
	"fmt"

	"github.com/cairn-storage/cairn/chaos/workload"
)

// busyOffset is a place in the volume that the workload does not use.
const busyOffset = 512 << 20

// sigterm stops the victim as an operator does, while an extra NBD client keeps it busy.
func (f *Fault) sigterm(ctx context.Context) error {
	f.Say("%s is stopped for %v", f.Victim.Name, f.Hold)
	disk := workload.NewDisk(ctx, Resource, 0, []string{f.Victim.NBD, f.witness().NBD})
	defer disk.Close()
	block := make([]byte, 4<<10)
	if err := disk.Read(block, busyOffset); err != nil {
		return err
	}
	busy, stopped := context.WithCancel(ctx)
	defer stopped()
	err := together(
		func() error { defer stopped(); return f.Victim.Stop() },
		func() error {
			for busy.Err() == nil {
				if err := errors.Join(disk.Write(block, busyOffset, false), disk.Read(block, busyOffset)); err != nil {
					return fmt.Errorf("an NBD client of the node got an I/O error: %w", err)
				}
			}
			return nil
		},
	)
	return errors.Join(err, f.hold(ctx), f.Victim.Start())
}
