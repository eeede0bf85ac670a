package admin

import (
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server/manage"
)

// The narrow actions, which CSI's plugins have.
const (
	provision = iam.ActionProvision
	attach    = iam.ActionAttach
)

func volumeRoutes(m router, h *manage.Volumes) {
	m.serve("GET /v1/volumes", reading.or(provision), func(r request) (any, error) {
		return h.List(r.by)
	})
	m.serve("POST /v1/volumes", changing.or(provision), withBody(func(r request, q client.CreateVolumeRequest) (any, error) {
		return h.Create(r.by, q)
	}))
	m.serve("GET /v1/volumes/{volume}", reading.or(provision, attach), func(r request) (any, error) {
		return h.Show(r.by, r.PathValue("volume"))
	})
	m.serve("PATCH /v1/volumes/{volume}", changing.or(provision), withBody(func(r request, q client.VolumeUpdate) (any, error) {
		return h.Modify(r.by, r.PathValue("volume"), q)
	}))
	m.serve("DELETE /v1/volumes/{volume}", changing.or(provision), withNumber("keep_days", func(r request, days uint32) (any, error) {
		return done(h.Ops.Delete(r.by, r.PathValue("volume"), days, r.flag("force")))
	}))
	m.serve("POST /v1/volumes/{volume}/restore", changing, func(r request) (any, error) {
		return done(h.Ops.Restore(r.by, r.PathValue("volume")))
	})
	m.serve("POST /v1/volumes/{volume}/revert", changing, withBody(func(r request, q client.RevertVolumeRequest) (any, error) {
		return h.Revert(r.by, r.PathValue("volume"), q)
	}))
	m.serve("POST /v1/volumes/{volume}/disconnect", changing, func(r request) (any, error) {
		return done(h.Ops.Disconnect(r.by, r.PathValue("volume")))
	})
	m.serve("GET /v1/volumes/{volume}/reservations", reading.or(provision, attach), func(r request) (any, error) {
		return h.Reservations(r.by, r.PathValue("volume"))
	})
	m.serve("POST /v1/volumes/{volume}/reservations", changing.or(attach), withBody(func(r request, q client.ReservationRequest) (any, error) {
		return h.Reserve(r.by, r.PathValue("volume"), q)
	}))
	m.serve("GET /v1/volumes/{volume}/content", reading.or(attach), func(r request) (any, error) {
		return h.Content(r.by, r.PathValue("volume"), r.query("host"))
	})
	m.serve("POST /v1/volume-certificates", changing.or(manage.ActionCertificate), withBody(func(r request, q client.VolumeCertificateRequest) (any, error) {
		return h.IssueCertificate(r.by, q)
	}))
	snapshotRoutes(m, h)
	ruleRoutes(m, h)
}

func snapshotRoutes(m router, h *manage.Volumes) {
	m.serve("POST /v1/volumes/{volume}/snapshots", changing.or(provision), withBody(func(r request, q client.CreateSnapshotRequest) (any, error) {
		return h.TakeSnapshot(r.by, r.PathValue("volume"), q)
	}))
	m.serve("GET /v1/snapshots", reading.or(provision), func(r request) (any, error) {
		return h.Snapshots(r.by, r.query("volume"))
	})
	m.serve("POST /v1/snapshots", changing, withBody(func(r request, q client.SnapshotUploadRequest) (any, error) {
		return h.StartSnapshot(r.by, q)
	}))
	m.serve("POST /v1/snapshots/{id}/complete", changing, withNumber("blocks", func(r request, blocks uint32) (any, error) {
		_, err := h.Ops.CompleteSnapshot(r.by, r.PathValue("id"), int(blocks), nil)
		return done(err)
	}))
	m.serve("GET /v1/snapshots/{id}/blocks", reading, func(r request) (any, error) {
		return snapshotBlocks(h.Ops, r)
	})
	m.handle("GET /v1/snapshots/{id}/chunks/{chunk}", changing, readChunk(h.Ops))
	m.serve("PUT /v1/snapshots/{id}/chunks/{chunk}", changing.taking(bodyLarge), func(r request) (any, error) {
		return done(putChunk(h.Ops, r))
	})
	m.serve("DELETE /v1/snapshots/{id}", changing.or(provision), withNumber("keep_days", func(r request, days uint32) (any, error) {
		return done(h.Ops.DeleteSnapshot(r.by, r.PathValue("id"), days))
	}))
	m.serve("POST /v1/snapshots/{id}/restore", changing, func(r request) (any, error) {
		_, err := h.Ops.RestoreSnapshot(r.by, r.PathValue("id"))
		return done(err)
	})
}

func ruleRoutes(m router, h *manage.Volumes) {
	m.serve("GET /v1/schedules", reading, func(r request) (any, error) {
		return h.Schedules(r.by)
	})
	m.serve("POST /v1/schedules", changing, withBody(func(r request, q client.Schedule) (any, error) {
		return h.AddSchedule(r.by, q)
	}))
	m.serve("DELETE /v1/schedules/{name}", changing, func(r request) (any, error) {
		return done(h.Ops.RemoveSchedule(r.by, r.PathValue("name")))
	})
	m.serve("GET /v1/retentions", reading, func(r request) (any, error) {
		return h.Retentions(r.by)
	})
	m.serve("POST /v1/retentions", changing, withBody(func(r request, q client.RetentionRule) (any, error) {
		return h.AddRetention(r.by, q)
	}))
	m.serve("DELETE /v1/retentions/{name}", changing, func(r request) (any, error) {
		return done(h.Ops.RemoveRetention(r.by, r.PathValue("name")))
	})
}
