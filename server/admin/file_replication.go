package admin

import (
	"context"
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/server/gateway"
)

// FilesystemReplication is how a filesystem is copied to another one all the time.
type FilesystemReplication struct {
	From string `json:"from,omitempty"` // empty: it is gone
	To   string `json:"to,omitempty"`   // the same
	// RecoveryPoint is when the original was what everybody sees of the replica; nil: it is
	// copied for the first time.
	RecoveryPoint *time.Time `json:"recovery_point,omitempty"`
	LeftBytes     uint64     `json:"left_bytes"`       // about what the replica lacks
	LeftChanges   uint64     `json:"left_changes"`     // the same, in rows; 65536: or more
	Ending        bool       `json:"ending,omitempty"` // the replica becomes a filesystem of its own
	Waits         string     `json:"waits,omitempty"`  // why it stands still
}

// FilesystemReplicationRequest says where a filesystem is to be copied.
type FilesystemReplicationRequest struct {
	To string `json:"to"`
}

func nameOf(f *catalog.Filesystem) string {
	if f == nil {
		return ""
	}
	return f.Name
}

// replicationOf returns how the replication fares that a filesystem belongs to; nil if there is
// none.
func replicationOf(ctx context.Context, c *gateway.Files, f *catalog.Filesystem) (*FilesystemReplication, error) {
	p, err := c.Progress(ctx, f)
	if err != nil || p == nil {
		return nil, err
	}
	x := &FilesystemReplication{From: nameOf(p.From), To: nameOf(p.To), Ending: p.Ending, Waits: p.Waits}
	if p.Left != nil {
		x.LeftBytes, x.LeftChanges = p.Left.Bytes, p.Left.Rows
	}
	if p.Shown != 0 {
		at := p.Shown.Std()
		x.RecoveryPoint = &at
	}
	return x, nil
}

func (s *Server) replicateFilesystem(r *http.Request) (any, error) {
	var q FilesystemReplicationRequest
	if err := readBody(r, &q); err != nil {
		return nil, err
	}
	c, f, err := s.findFilesystem(r)
	if err != nil {
		return nil, err
	}
	if _, err := c.Replicate(r.Context(), s.cfg.Keys, f, q.To); err != nil {
		return nil, err
	}
	return replicationOf(r.Context(), c, f)
}

func (s *Server) endReplication(r *http.Request) (any, error) {
	c, f, err := s.findFilesystem(r)
	if err != nil {
		return nil, err
	}
	return OK{true}, c.EndReplication(r.Context(), f)
}
