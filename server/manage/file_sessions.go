package manage

import (
	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/nfs/clients"
)

// Sessions lists the mounts of a filesystem.
func (h *Files) Sessions(c *caller.Caller, name string) ([]client.FilesystemSession, error) {
	f, err := h.describe(c, name)
	if err != nil {
		return nil, err
	}
	rows, all := h.Files.Rows(f), []client.FilesystemSession{}
	for after := machine.SessionID(0); ; {
		page, err := rows.Sessions(c.Context(), after, machine.MaxPage)
		if err != nil {
			return nil, err
		}
		for _, x := range page.List {
			held, err := rows.Holdings(c.Context(), x.ID)
			if err != nil {
				return nil, err
			}
			host, _ := catalog.SplitSessionHost(x.Host)
			protocol := "fuse"
			if x.Peer == clients.Peer {
				protocol, x.Version = "nfs", "nfs4.1"
			}
			all = append(all, client.FilesystemSession{
				Session: uint64(x.ID), Host: host, Protocol: protocol, Version: x.Version, Since: x.Opened.Std(), LastSeen: x.Renewed.Std(),
				Open: held.Open, Locked: held.Locked, Waiting: held.Waiting, Leased: held.Leased,
				CachedBytes: x.Cached, UnwrittenBytes: x.Unwritten, Stalled: x.Stalled, LongestSeconds: x.Longest,
			})
			after = x.ID
		}
		if len(page.List) < machine.MaxPage {
			return all, nil
		}
	}
}
