package cli

import (
	"slices"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"
)

// mount(8) does not pass on "suid" and "dev", as they are its defaults, but their opposites.
func TestCalledByMount(t *testing.T) {
	for _, test := range []struct {
		called, args, kernel []string
	}{
		{[]string{"cairn", "mount", "home", "/srv"}, []string{"home", "/srv"}, nil},
		{[]string{"/sbin/mount.fuse.cairn", "home", "/srv", "-n", "-o", "rw"}, []string{"home", "/srv"}, []string{"suid", "dev"}},
		{[]string{"/sbin/mount.fuse.cairn", "home", "/srv", "-o", "rw,nodev", "-t", "fuse.cairn"}, []string{"home", "/srv"}, []string{"suid", "dev", "nodev"}},
		{[]string{"/sbin/mount.fuse.cairn", "home", "/srv", "-o", "ro,remount,user_id=0"}, []string{"home", "/srv"}, []string{"suid", "dev"}},
	} {
		args := Args(test.called)
		require.Equal(t, "mount", args[0])
		var f mountFlags
		c := &cobra.Command{}
		c.Flags().StringSliceVarP(&f.options, "options", "o", nil, "")
		require.NoError(t, c.ParseFlags(args[1:]))
		require.NoError(t, f.takeOptions(c))
		require.Equal(t, test.args, c.Flags().Args())
		require.Equal(t, test.kernel, f.Kernel)
		require.Equal(t, test.called[0] != "cairn", f.quiet)
		require.Equal(t, slices.Contains(test.called, "ro,remount,user_id=0"), f.remount && f.ReadOnly)
	}
}
