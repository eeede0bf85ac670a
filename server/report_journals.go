package server

import (
	"github.com/cairn-storage/cairn/node/health"
	pb "github.com/cairn-storage/cairn/proto"
)

// reportJournals adds to the node's report where the journals of this process's volumes are.
func (s *Server) reportJournals(r *pb.ReportReply) {
	if s.volumes == nil {
		return
	}
	j := s.volumes.Journals()
	for _, disks := range j.Unflushed {
		r.Journals = append(r.Journals, &pb.JournalReplicas{Disks: disks})
	}
	for _, disks := range j.Open {
		r.OpenJournals = append(r.OpenJournals, &pb.JournalReplicas{Disks: disks})
	}
	r.Volumes = &pb.VolumesReport{Process: j.Process, Abandoned: j.Abandoned, Missing: health.MissingShards(j.Incomplete)}
}
