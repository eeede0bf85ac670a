package vfs

import (
	"context"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/store"
)

// Reasons have their errnos in the comments behind them.
func TestReasonsHaveTheirErrnos(t *testing.T) {
	want, got := map[string]string{}, map[string]string{}
	comment := regexp.MustCompile(`Reason\w+ += "([\w-]+)" +// .* - (E\w+)\n`)
	for _, file := range []string{"../machine/reason.go", "../mount/file.go"} {
		src, err := os.ReadFile(file)
		require.NoError(t, err)
		found := comment.FindAllStringSubmatch(string(src), -1)
		require.NotEmpty(t, found, file)
		for _, m := range found {
			want[m[1]] = strings.Replace(m[2], "EOPNOTSUPP", "ENOTSUP", 1) // they are one
		}
	}
	for reason, e := range reasons {
		got[reason] = unix.ErrnoName(e)
	}
	require.Equal(t, want, got)
}

func TestErrorsWithoutAReason(t *testing.T) {
	for err, want := range map[error]syscall.Errno{
		context.Canceled: syscall.EINTR,
		store.Errorf(store.KindNotFound, "read", "a blob"):      syscall.ESTALE,
		store.Errorf(store.KindConflict, "lock", "a file"):      syscall.EAGAIN,
		store.Errorf(store.KindCorrupt, "read", "a row"):        syscall.EIO,
		store.Errorf(store.KindTimeout, "write", "no majority"): syscall.EIO,
	} {
		require.Equal(t, want, Errno(err), "%v", err)
	}
}
