package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/fileapi/fusefs"
)

func newUmountCommand(g *global) *cobra.Command {
	force := false
	c := &cobra.Command{
		Use: "umount DIR", Short: "Unmount a shared filesystem or a bucket",
		Long: `Unmount a shared filesystem or a bucket. The command returns after all writes are
committed and the mount process has exited. If files are in use, it fails and lists
the processes that use them. With --force it detaches the directory immediately, and
the mount process exits when the last file is closed.

If the mount lost changes that it had acknowledged, which can happen with
--write-behind, the command unmounts, reports the loss and exits with 1. If buffered
changes cannot be committed within 30 seconds, it fails and leaves the filesystem
mounted.`,
		Example: "  cairn umount /srv/projects", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			m, err := fusefs.Find(args[0])
			if err != nil {
				return err
			}
			defer m.Close()
			var lost error
			if force {
				lost = m.Lost(c.Context())
			} else if lost, err = m.Drain(c.Context()); err != nil {
				return err
			}
			if err := m.Unmount(force); err != nil {
				return err
			}
			if !force {
				if err := m.Wait(c.Context()); err != nil {
					return err
				}
			}
			if lost != nil {
				return fmt.Errorf("%s is unmounted, but %v", m.Dir, lost) // not wrapped: the exit code is 1 whatever the cause
			}
			return g.resultf(okResult, "unmounted %s from %s", m.Source, m.Dir)
		},
	}
	c.Flags().BoolVar(&force, "force", false, "detach the directory even if files are in use")
	return c
}
