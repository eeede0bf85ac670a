package journal

import (
	"github.com/cairn-storage/cairn/node/journal/holder"
	"github.com/cairn-storage/cairn/placement"
)

// Holder returns the journal of one of the node's disks, for the scrub; ok is false if it
// is not open.
func (s *Server) Holder(id placement.DiskID) (h *holder.Holder, ok bool) {
	h, err := s.holder(uint32(id))
	return h, err == nil
}
