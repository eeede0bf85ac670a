package admin

import (
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server/manage"
)

func fileRoutes(m router, h *manage.Files) {
	tenantsRead := reading.inConsole(forTenants)
	tenantsChange := changing.inConsole(forTenants)
	m.serve("GET /v1/files", reading.or(provision), func(r request) (any, error) {
		return h.List(r.by)
	})
	m.serve("POST /v1/files", changing.or(provision), withBody(func(r request, q client.CreateFilesystemRequest) (any, error) {
		return h.Create(r.by, q, fromConsole(r.Request))
	}))
	m.serve("GET /v1/files/{fs}", tenantsRead.or(provision, attach), func(r request) (any, error) {
		return h.Show(r.by, r.PathValue("fs"))
	})
	m.serve("PATCH /v1/files/{fs}", changing, withBody(func(r request, q client.FilesystemUpdate) (any, error) {
		return done(h.Update(r.by, r.PathValue("fs"), q))
	}))
	m.serve("DELETE /v1/files/{fs}", changing.or(provision), func(r request) (any, error) {
		return done(h.Delete(r.by, r.PathValue("fs"), client.DeleteFilesystemOptions{Force: r.flag("force"), IfEmpty: r.flag("if_empty")}))
	})
	m.serve("GET /v1/files/{fs}/sessions", reading, func(r request) (any, error) {
		return h.Sessions(r.by, r.PathValue("fs"))
	})
	m.serve("GET /v1/nfs-exports", reading, func(r request) (any, error) {
		return h.NFSExports(r.by)
	})
	m.serve("GET /v1/files/{fs}/nfs", tenantsRead, func(r request) (any, error) {
		return h.NFSExport(r.by, r.PathValue("fs"))
	})
	m.serve("PATCH /v1/files/{fs}/nfs", tenantsChange, withBody(func(r request, q client.NFSExportUpdate) (any, error) {
		return h.ChangeNFSExport(r.by, r.PathValue("fs"), q)
	}))
	m.serve("GET /v1/files/{fs}/space", tenantsRead.or(provision), func(r request) (any, error) {
		return h.Space(r.by, r.PathValue("fs"), r.query("path"))
	})
	m.serve("GET /v1/files/{fs}/directories", tenantsRead, func(r request) (any, error) {
		return h.Directories(r.by, r.PathValue("fs"), r.query("path"))
	})
	m.serve("GET /v1/files/{fs}/users", reading, func(r request) (any, error) {
		return h.Users(r.by, r.PathValue("fs"))
	})
	m.serve("PATCH /v1/files/{fs}/limits", tenantsChange.or(provision), withBody(func(r request, q client.FileLimitsUpdate) (any, error) {
		return done(h.Limit(r.by, r.PathValue("fs"), q))
	}))
	m.serve("GET /v1/files/{fs}/trash", tenantsRead, func(r request) (any, error) {
		return h.Trash(r.by, r.PathValue("fs"))
	})
	m.serve("DELETE /v1/files/{fs}/trash", tenantsChange, func(r request) (any, error) {
		return done(h.EmptyTrash(r.by, r.PathValue("fs")))
	})
	m.serve("POST /v1/files/{fs}/restore", tenantsChange, withBody(func(r request, q client.RestoreFileRequest) (any, error) {
		return h.Restore(r.by, r.PathValue("fs"), q, r.flag("partial"))
	}))
	m.serve("GET /v1/files/{fs}/buckets", reading, func(r request) (any, error) {
		return h.Buckets(r.by, r.PathValue("fs"))
	})
	m.serve("POST /v1/files/{fs}/buckets", changing, withBody(func(r request, q client.CreateFilesystemBucketRequest) (any, error) {
		return h.Expose(r.by, r.PathValue("fs"), q)
	}))
	m.serve("DELETE /v1/files/{fs}/buckets/{bucket}", changing, func(r request) (any, error) {
		return done(h.Unexpose(r.by, r.PathValue("fs"), r.PathValue("bucket")))
	})
	m.serve("POST /v1/files/{fs}/replication", changing, withBody(func(r request, q client.FilesystemReplicationRequest) (any, error) {
		return h.Replicate(r.by, r.PathValue("fs"), q)
	}))
	m.serve("DELETE /v1/files/{fs}/replication", changing, func(r request) (any, error) {
		return done(h.Ops.EndReplication(r.by, r.PathValue("fs"), nil))
	})
	m.serve("GET /v1/files/{fs}/snapshots", tenantsRead.or(provision), func(r request) (any, error) {
		return h.Snapshots(r.by, r.PathValue("fs"))
	})
	m.serve("POST /v1/files/{fs}/snapshots", tenantsChange.or(provision), withBody(func(r request, q client.CreateFilesystemSnapshotRequest) (any, error) {
		return h.TakeSnapshot(r.by, r.PathValue("fs"), q)
	}))
	m.serve("DELETE /v1/files/{fs}/snapshots/{snapshot}", tenantsChange.or(provision), func(r request) (any, error) {
		return done(h.DeleteSnapshot(r.by, r.PathValue("fs"), r.PathValue("snapshot")))
	})
	m.serve("GET /v1/files/{fs}/shares", reading.or(provision, attach), func(r request) (any, error) {
		return h.Shares(r.by, r.PathValue("fs"))
	})
	m.serve("POST /v1/files/{fs}/shares", changing.or(provision), withBody(func(r request, q client.CreateShareRequest) (any, error) {
		return h.CreateShare(r.by, r.PathValue("fs"), q)
	}))
	m.serve("DELETE /v1/files/{fs}/shares/{share}", changing.or(provision), func(r request) (any, error) {
		return done(h.DeleteShare(r.by, r.PathValue("fs"), r.PathValue("share"), r.flag("if_unused")))
	})
}
