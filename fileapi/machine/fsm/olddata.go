package fsm

import "github.com/cairn-storage/cairn/fileapi/machine"

// This file applies a command that releases up to 0.3.0 wrote to their logs. Its result must not change.

func applyRestore(x *machine.Restore, c *change) (machine.Wirer, error) {
	row := machine.LastNameRow(x.Removed, x.Ino)
	r, err := c.trashed(row)
	if err != nil {
		return nil, err
	}
	if r == nil {
		return nil, notInTrash(x.Ino)
	}
	_, err = c.restoreAt(x.Ino, r.dir, r.name)
	c.delete(machine.ColTrash, c.layout.Region(x.Ino), row)
	return nil, err
}
