package admin

import (
	"net/http"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
)

func (s *Server) filesystemSessions(r *http.Request) (any, error) {
	c, f, err := s.findFilesystem(r)
	if err != nil {
		return nil, err
	}
	rows, all := c.Rows(f), []client.FilesystemSession{}
	for after := machine.SessionID(0); ; {
		page, err := rows.Sessions(r.Context(), after, machine.MaxPage)
		if err != nil {
			return nil, err
		}
		for _, x := range page.List {
			h, err := rows.Holdings(r.Context(), x.ID)
			if err != nil {
				return nil, err
			}
			host, _ := catalog.SplitSessionHost(x.Host)
			all = append(all, client.FilesystemSession{
				Session: uint64(x.ID), Host: host, Version: x.Version, Since: x.Opened.Std(), LastSeen: x.Renewed.Std(),
				Open: h.Open, Locked: h.Locked, Waiting: h.Waiting, Leased: h.Leased,
				CachedBytes: x.Cached, UnwrittenBytes: x.Unwritten, Stalled: x.Stalled, LongestSeconds: x.Longest,
			})
			after = x.ID
		}
		if len(page.List) < machine.MaxPage {
			return all, nil
		}
	}
}
