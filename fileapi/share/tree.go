package share

import (
	"context"
	"crypto/rand"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/store"
)

const (
	pageSize = 512
	// ownHost is the host in the sessions of this package.
	ownHost = "admin API"
	// sessionMemory bounds each of a session's two kinds of buffers, which are the node's.
	sessionMemory = 16 << 20
)

// scratchPrefix begins the names of a share's unfinished and deleted directories. No share has a
// name with "~".
func scratchPrefix(share string) string { return "." + share + "~" }

func scratchName(share string) string { return scratchPrefix(share) + rand.Text()[:10] }

// session runs do in a session with a filesystem, and commits its changes.
func (s *Service) session(ctx context.Context, f *catalog.Filesystem, do func(*mount.FS) error) error {
	cfg := mount.Config{Store: s.Store, FS: f.NS, Host: ownHost, Logger: s.Logger, Memory: sessionMemory, Ahead: sessionMemory}
	key, err := f.DataKey(ctx, s.Keys)
	if err != nil {
		return err
	}
	if key != nil {
		cfg.Key = xgcm.New([xgcm.KeySize]byte(key))
	}
	fs, err := mount.Open(ctx, cfg)
	if err != nil {
		return err
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
		defer cancel()
		_ = fs.Close(ctx) // otherwise the session expires
	}()
	if err := do(fs); err != nil {
		return err
	}
	return fs.Sync(ctx)
}

// sweep removes the scratch directories of a share. It looks until it finds none, because another
// attempt may rename one and then die.
func sweep(ctx context.Context, fs *mount.FS, share string) (err error) {
	for found := true; found && err == nil; {
		found = false
		err = eachEntry(ctx, fs, machine.Root, func(e *machine.Entry) (err error) {
			if !strings.HasPrefix(e.Name, scratchPrefix(share)) {
				return nil
			}
			found = true
			// An attempt that still runs must not publish its copy once a file of it is gone.
			e.Name, err = retire(ctx, fs, e.Name, share)
			if err == nil {
				err = removeTree(ctx, fs, machine.Root, e)
			}
			if store.Is(err, store.KindNotFound) {
				return nil
			}
			return err
		})
	}
	return err
}

// retire gives a top-level directory a new scratch name, which no other attempt knows.
func retire(ctx context.Context, fs *mount.FS, name, share string) (string, error) {
	to := scratchName(share)
	if _, err := fs.Rename(ctx, &machine.Rename{Dir: machine.Root, Name: name, ToDir: machine.Root, ToName: to}); err != nil {
		return "", err
	}
	return to, fs.Sync(ctx)
}

func removeTree(ctx context.Context, fs *mount.FS, dir machine.Ino, e *machine.Entry) (err error) {
	isDir := e.Type == machine.TypeDir
	if isDir {
		err = eachEntry(ctx, fs, e.Ino, func(child *machine.Entry) error { return removeTree(ctx, fs, e.Ino, child) })
	}
	if err == nil {
		_, err = fs.Remove(ctx, &machine.Remove{Dir: dir, Name: e.Name, Directory: isDir})
	}
	switch {
	case store.Is(err, store.KindNotFound):
		return nil
	case store.Is(err, store.KindNotEmpty):
		return disturbed(err)
	}
	return err
}

func eachEntry(ctx context.Context, fs *mount.FS, dir machine.Ino, visit func(*machine.Entry) error) error {
	for after, more := uint64(0), true; more; {
		page, err := fs.Entries(ctx, dir, after, pageSize, false)
		if err != nil {
			return err
		}
		for i := range page.List {
			if err := visit(&page.List[i]); err != nil {
				return err
			}
			after = page.List[i].Cookie
		}
		more = !page.End
	}
	return nil
}
