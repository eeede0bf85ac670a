package share

import (
	"context"
	"fmt"
	"path"
	"strings"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// CheckUnused fails with [store.KindConflict] while a mount may be using a share. A silent mount
// counts until the filesystem has ended its session.
func (s *Service) CheckUnused(ctx context.Context, f *catalog.Filesystem, name string) error {
	_, found, err := find(f, name)
	if !found {
		return err
	}
	settings, err := f.Settings()
	if err != nil {
		return err
	}
	rows := s.Files.Rows(f)
	for after := machine.SessionID(0); ; {
		page, err := rows.Sessions(ctx, after, machine.MaxPage)
		if err != nil {
			return err
		}
		for _, session := range page.List {
			after = session.ID
			dir := mountedPath(settings, session.Host)
			used, err := s.mayUse(ctx, f, session.ID, dir, name)
			if err != nil {
				return err
			}
			if used {
				_, _ = rows.Reap(ctx) // ends silent sessions; the next attempt repeats it
				return mountedError(name, session.Host, dir == "/" && f.Name != name)
			}
		}
		if len(page.List) < machine.MaxPage {
			return nil
		}
	}
}

// mountedError is about a session on host. An unconfined one may just as well use another share.
func mountedError(name, host string, unconfined bool) error {
	e := &store.Error{
		Op: "delete share", Kind: store.KindConflict, Reason: machine.ReasonMounted, Resource: name,
		Err: fmt.Errorf("it is mounted on %s", host), Hint: "unmount it there first",
	}
	if unconfined {
		e.Err = fmt.Errorf("a mount on %s has files open or locked, which may be in any share: it is of the whole filesystem, or was made while Cairn ran 0.2.0", host)
		e.Hint = "close its files or unmount it; in Kubernetes, drain that node"
	}
	return e
}

// mountedPath returns the directory that a session is confined to, or "" if it uses no share.
func mountedPath(settings *catalog.Settings, sessionHost string) string {
	host, id := catalog.SplitSessionHost(sessionHost)
	if p := settings.AccessPoint(id); p != nil {
		return path.Join("/", p.Path)
	}
	if id != "" || host == ownHost {
		return ""
	}
	return "/"
}

// mayUse reports whether a session that is confined to dir may be using a share. A mount of a whole
// filesystem with many shares counts only while it has files open or locked, or else an operator's
// permanent mount would keep them all.
func (s *Service) mayUse(ctx context.Context, f *catalog.Filesystem, id machine.SessionID, dir, name string) (bool, error) {
	if dir != "/" {
		return strings.HasPrefix(dir+"/", "/"+name+"/"), nil
	}
	if f.Name == name { // the share has the filesystem to itself
		return true, nil
	}
	held, err := s.Files.Rows(f).Holdings(ctx, id)
	if err != nil {
		return false, err
	}
	return held.Open > 0 || held.Locked > 0, nil
}
