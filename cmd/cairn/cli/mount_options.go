package cli

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

var (
	// kernelOptions are options of mount(8) that the kernel heeds.
	kernelOptions = []string{"suid", "nosuid", "dev", "nodev", "exec", "noexec"}
	// otherOptions mean something to mount(8) itself, or nothing to a filesystem like ours.
	otherOptions = []string{
		"rw", "defaults", "auto", "noauto", "user", "nouser", "users", "owner", "group", "_netdev", "nofail", "comment",
		"async", "atime", "noatime", "diratime", "nodiratime", "relatime", "norelatime", "strictatime", "lazytime", "nolazytime",
		"nostrictatime", "dirsync", "iversion", "noiversion", "nomand", "silent", "loud", "default_permissions",
	}
)

// quiet is the option with which nothing is said of a mount that succeeds.
const quiet = "quiet"

// takeOptions does what the options of mount(8) say. One that is not among its own is a
// flag of the command.
func (f *mountFlags) takeOptions(c *cobra.Command) error {
	f.remount = slices.Contains(f.options, "remount")
	for _, o := range f.options {
		name, value, hasValue := strings.Cut(o, "=")
		switch flag := c.Flags().Lookup(name); {
		case o == "ro":
			f.readOnly = true
		case o == quiet:
			f.quiet = true
		case slices.Contains(kernelOptions, o):
			f.kernel = append(f.kernel, o)
		case f.remount: // mount(8) repeats what /proc/mounts has, also what is not to be changed
		case o == "allow_other":
			if os.Geteuid() != 0 { // root always mounts for all users
				f.kernel = append(f.kernel, o)
			}
		case o == "sync":
			f.strict = true
		case slices.Contains(otherOptions, name), strings.HasPrefix(strings.ToLower(name), "x-"):
		case flag == nil || name == "options" || !hasValue && flag.NoOptDefVal == "":
			return usagef("%q is not a valid mount option (see `%s --help`)", o, c.CommandPath())
		default:
			if !hasValue {
				value = flag.NoOptDefVal
			}
			if err := flag.Value.Set(value); err != nil {
				return usagef("option %s: %w", o, err)
			}
		}
	}
	return nil
}

// Args returns the arguments with which a program was called. Called as mount.fuse.cairn, it
// is what mount(8) runs: FILESYSTEM DIR [-snv] [-o OPTIONS] [-t TYPE]. That leaves out what is
// the default there, and is silent when all is well.
func Args(called []string) []string {
	if !strings.HasPrefix(filepath.Base(called[0]), "mount.") {
		return called[1:]
	}
	args := []string{"mount", "-o", "suid,dev," + quiet}
	for i := 1; i < len(called); i++ {
		switch a := called[i]; a {
		case "-s", "-n", "-v":
		case "-t":
			i++
		default:
			args = append(args, a)
		}
	}
	return args
}
