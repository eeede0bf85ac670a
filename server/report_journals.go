package server

import pb "github.com/cairn-storage/cairn/proto"

// reportJournals adds to the node's report where the journals of this process's volumes are.
func (s *Server) reportJournals(r *pb.ReportReply) {
	if s.volumes == nil {
		return
	}
	unflushed, open := s.volumes.JournalReplicas()
	for _, disks := range unflushed {
		r.Journals = append(r.Journals, &pb.JournalReplicas{Disks: disks})
	}
	for _, disks := range open {
		r.OpenJournals = append(r.OpenJournals, &pb.JournalReplicas{Disks: disks})
	}
}
