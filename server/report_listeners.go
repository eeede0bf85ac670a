package server

import (
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/node/health"
	pb "github.com/cairn-storage/cairn/proto"
)

// reportListeners adds the open listeners of this process to the node's report.
func (s *Server) reportListeners(r *pb.ReportReply) {
	set := &s.cfg.Settings
	add := func(name, address, tls, authentication string) {
		if address == "" {
			return
		}
		r.Listeners = append(r.Listeners, &pb.ListenerReport{
			Name: name, Address: address, Tls: tls, Authentication: authentication,
			Acknowledged: tls == health.TLSNone && slices.Contains(set.AcknowledgeNoTLS, name),
		})
	}
	if s.cfg.Dev == nil { // the nodes of a dev cluster call each other in memory
		add("listen", set.Listen, health.TLSRequired, "node certificate or join token")
	}
	if s.s3 != nil {
		tls := health.TLSNone
		if set.S3TLS.Cert != "" {
			tls = health.TLSRequired
		}
		add("s3", s.s3.Bound(), tls, "access key; none for public buckets")
	}
	if s.volumes.Secured != nil {
		add("nbd", s.volumes.Bound(), health.TLSRequired, "client certificate")
	} else {
		add("nbd", s.volumes.Bound(), health.TLSNone, "local user ID; none for other hosts")
	}
	add("files", s.files.Bound(), health.TLSRequired, "access key")
	add("nfs", s.files.NFS.Bound, health.TLSNone, "client address and local user ID, for exports only")
	if s.admin != nil {
		authentication := "access key, token or console session"
		if s.admin.Open() {
			authentication = "local user ID, " + authentication
		}
		add("admin", strings.TrimPrefix(s.admin.URL(), "http://"), health.TLSRemote, authentication)
	}
}
