package cli

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/fileapi/mountd"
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
			f.ReadOnly = true
		case o == quiet:
			f.quiet = true
		case slices.Contains(kernelOptions, o):
			f.Kernel = append(f.Kernel, o)
		case f.remount: // mount(8) repeats what /proc/mounts has, also what is not to be changed
		case o == "allow_other":
			if os.Geteuid() != 0 { // root always mounts for all users
				f.Kernel = append(f.Kernel, o)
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
			if i == 1 {
				a = typedSource(a)
			}
			args = append(args, a)
		}
	}
	return args
}

// typedSource undoes what mount(8) does to a source that also names a file in the working
// directory: it passes "home" as "/home".
func typedSource(source string) string {
	if dir, err := syscall.Getwd(); err == nil && filepath.Dir(source) == dir {
		return filepath.Base(source)
	}
	return source
}

const (
	defaultCacheSize = "10GiB"
	minCacheSize     = 64 << 20
)

// caching returns what the flags say that a mount keeps on its machine.
func (f *mountFlags) caching() (c mountd.Caching, err error) {
	c.Strict, c.WriteBehind = f.strict, f.writeBehind
	if f.cacheDir == "" {
		if f.cacheSize != "" {
			err = usagef("--cache-size requires --cache-dir")
		}
		return c, err
	}
	if c.Bytes, err = parseBytes(cmp.Or(f.cacheSize, defaultCacheSize)); err != nil {
		return c, err
	}
	if c.Bytes < minCacheSize {
		return c, usagef("--cache-size must be at least 64MiB")
	}
	c.Dir, err = filepath.Abs(f.cacheDir)
	return c, err
}

// checkSource rejects the flags that do not apply to a source, and parses those that do.
func (f *mountFlags) checkSource(source string) (err error) {
	if strings.HasPrefix(source, mountd.BucketScheme) {
		if f.fingerprint != "" || f.AccessPoint != "" || f.Reconnect || f.strict || f.writeBehind || f.cacheDir != "" || f.cacheSize != "" || len(f.Servers) > 1 {
			return usagef("--fingerprint, --accesspoint, --reconnect, --strict, --write-behind, a cache and multiple --server flags apply only to filesystems, but %s is a bucket", source)
		}
		if f.fsGroup != "" {
			gid, err := strconv.ParseUint(f.fsGroup, 10, 32)
			if err != nil {
				return usagef("--fs-group must be a numeric group ID, not %q", f.fsGroup)
			}
			f.Group = new(uint32(gid))
		}
		return nil
	}
	if f.fsGroup != "" {
		return usagef("--fs-group applies only to buckets, but %s is a filesystem; use chgrp", source)
	}
	if strings.HasPrefix(source, "/") {
		return usagef("%s is a path, not a filesystem; the filesystem comes first, and in /etc/fstab it is written NAME:/", source)
	}
	f.Caching, err = f.caching()
	return err
}
