package testproc

import (
	"errors"
	"os"
)

// ExtraDisk is an empty filesystem on a loop device, as large as a node's own. It needs root.
type ExtraDisk struct {
	// Dir is where it is mounted.
	Dir string

	machine *machine
}

// NewExtraDisk mounts one at dir, which must not exist. The caller must call [ExtraDisk.Remove].
func NewExtraDisk(dir string) (*ExtraDisk, error) {
	m, err := newMachine(dir)
	if err != nil {
		return nil, err
	}
	return &ExtraDisk{Dir: dir, machine: m}, nil
}

// Cover also mounts the disk over another directory, until uncover is called.
func (d *ExtraDisk) Cover(dir string) (uncover func() error, err error) {
	if err := command("mount", "--bind", d.Dir, dir); err != nil {
		return nil, err
	}
	return func() error { return command("umount", dir) }, nil
}

// Remove unmounts the disk and deletes it.
func (d *ExtraDisk) Remove() error {
	return errors.Join(d.machine.off(), os.Remove(d.machine.image), os.Remove(d.machine.boot), os.Remove(d.Dir))
}
