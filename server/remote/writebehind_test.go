package remote

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
)

// An account gets a quota that it is beyond already, while a program writes small files. Each file
// is whole, or its close has failed.
func TestQuotaSetUnderLoadLosesNoClosedFile(t *testing.T) {
	for _, writeBehind := range []bool{false, true} {
		t.Run(fmt.Sprint("write-behind=", writeBehind), func(t *testing.T) {
			x, ctx := newTenant(t), t.Context()
			c, err := x.enter(keyOf(x.Root("alice")), "home", "")
			require.NoError(t, err)
			fs, err := mount.Open(ctx, mount.Config{Store: c, FS: c.NS(), WriteBehind: writeBehind, Logger: slog.New(slog.DiscardHandler)})
			require.NoError(t, err)
			dir, err := fs.Make(ctx, &machine.Make{Dir: machine.Root, Name: "dir", Type: machine.TypeDir, Mode: 0o700})
			require.NoError(t, err)
			var closed []machine.Ino
			save := func() error {
				m, f, err := fs.Create(ctx, &machine.Make{Dir: dir.Ino, Name: fmt.Sprint(len(closed)), Type: machine.TypeFile, Mode: 0o600}, uint32(os.O_RDWR))
				require.NoError(t, err)
				defer func() { require.NoError(t, f.Close()) }()
				_, err = f.Write(ctx, make([]byte, 1000), 0)
				require.NoError(t, err)
				err = f.Flush(ctx, 1)
				if err == nil {
					closed = append(closed, m.Ino)
				}
				return err
			}
			rows := machine.NewClient(x.store, x.home.NS).In(fs.Session)
			for delegated := false; !delegated; time.Sleep(10 * time.Millisecond) {
				require.NoError(t, save())
				a, err := rows.Attr(ctx, dir.Ino)
				require.NoError(t, err)
				delegated = a.Lent && len(closed) > 20
			}

			require.NoError(t, x.IAM.SetQuota(ctx, iam.Account{Name: "alice", CanonicalID: x.home.Owner}, iam.Quota{FileBytes: 1000}))
			x.pass(5 * time.Second)
			for err == nil {
				err = save()
			}
			require.Equal(t, machine.ReasonQuota, store.ReasonOf(err), err)
			require.NoError(t, fs.Close(context.Background()))
			for _, n := range closed {
				a, err := rows.Attr(ctx, n)
				require.NoError(t, err)
				require.EqualValues(t, 1000, a.Size)
			}
		})
	}
}
