package admin

import (
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// FilesystemSession is a mount. What it has is counted in inodes. Version and all from Cached on
// is what it said of itself, up to half a minute ago.
type FilesystemSession struct {
	Session   uint64    `json:"session"`
	Host      string    `json:"host"`
	Version   string    `json:"version"`
	Since     time.Time `json:"since"`
	Heard     time.Time `json:"heard"` // when it last said that it is there
	Open      uint32    `json:"open"`  // for longer than moments
	Locked    uint32    `json:"locked"`
	Waiting   uint32    `json:"waiting"`         // for locks
	Leased    uint32    `json:"leased"`          // it answers from memory
	Cached    uint64    `json:"cached_bytes"`    // that it has read ahead
	Unwritten uint64    `json:"unwritten_bytes"` // written by programs, and not committed
	Stalled   uint32    `json:"stalled"`         // requests of programs that have waited for more than 10 seconds
	Longest   uint32    `json:"longest_seconds"` // that one of them has waited
}

func (s *Server) filesystemSessions(r *http.Request) (any, error) {
	c, f, err := s.findFilesystem(r)
	if err != nil {
		return nil, err
	}
	rows, all := c.Rows(f), []FilesystemSession{}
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
			all = append(all, FilesystemSession{
				uint64(x.ID), x.Host, x.Version, x.Opened.Std(), x.Renewed.Std(), h.Open, h.Locked, h.Waiting, h.Leased,
				x.Cached, x.Unwritten, x.Stalled, x.Longest,
			})
			after = x.ID
		}
		if len(page.List) < machine.MaxPage {
			return all, nil
		}
	}
}
