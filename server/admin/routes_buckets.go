package admin

import (
	"net/http"
	"path"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/server/manage"
	"github.com/cairn-storage/cairn/store"
)

func bucketRoutes(m, withS3 router, h *manage.Buckets) {
	tenantsRead := reading.inConsole(forTenants)
	m.serve("GET /v1/buckets", reading, func(r request) (any, error) {
		return h.List(r.by)
	})
	withS3.serve("POST /v1/buckets", changing, withBody(func(r request, q client.CreateBucketRequest) (any, error) {
		return nil, h.Create(r.by, q)
	}))
	withS3.serve("DELETE /v1/buckets/{bucket}", changing, func(r request) (any, error) {
		return nil, h.Delete(r.by, r.PathValue("bucket"))
	})
	m.serve("GET /v1/usage/buckets", reading, func(r request) (any, error) {
		return h.Measurable(r.by)
	})
	m.serve("GET /v1/usage/buckets/{bucket}", tenantsRead, func(r request) (any, error) {
		return h.Usage(r.by, r.PathValue("bucket"), r.query("cursor"))
	})
	m.serve("GET /v1/buckets/{bucket}/size", tenantsRead, func(r request) (any, error) {
		return h.Size(r.by, r.PathValue("bucket"))
	})
	m.serve("GET /v1/buckets/{bucket}/replication", tenantsRead, func(r request) (any, error) {
		return h.Replication(r.by, r.PathValue("bucket"))
	})
	withS3.serve("POST /v1/buckets/{bucket}/replication/retry", changing.inConsole(forTenants), func(r request) (any, error) {
		return h.RetryReplication(r.by, r.PathValue("bucket"), r.query("after"))
	})
	withS3.serve("GET /v1/buckets/{bucket}/lifecycle", reading, func(r request) (any, error) {
		return h.LifecycleStatus(r.by, r.PathValue("bucket"))
	})
	withS3.serve("POST /v1/buckets/{bucket}/lifecycle/run", changing, func(r request) (any, error) {
		return h.RunLifecycle(r.by, r.PathValue("bucket"))
	})
	withS3.serve("POST /v1/buckets/{bucket}/lifecycle/preview", reading, withBody(func(r request, q manage.LifecyclePreview) (any, error) {
		return h.PreviewLifecycle(r.by, r.PathValue("bucket"), q)
	}))
	m.serve("GET /v1/bucket-keys", reading, func(r request) (any, error) {
		return h.ListKeys(r.by)
	})
	m.serve("POST /v1/bucket-keys/rewrap", asRoot, func(r request) (any, error) {
		return h.Rewrap(r.by)
	})
	m.serve("POST /v1/bucket-keys/{bucket}/{action}", changing, func(r request) (any, error) {
		switch action := r.PathValue("action"); action {
		case "rotate":
			return h.RotateKey(r.by, r.PathValue("bucket"))
		case "erase":
			return h.EraseKey(r.by, r.PathValue("bucket"))
		default:
			return nil, store.Errorf(store.KindInvalid, "change key", "unknown action %.40q; use rotate or erase", action)
		}
	})
	m.serve("GET /v1/bucket-signers/{bucket}", reading, func(r request) (any, error) {
		return h.Signers(r.by, r.PathValue("bucket"))
	})
	// A signer's URLs act as the root user.
	m.serve("POST /v1/bucket-signers/{bucket}", asRoot, withBody(func(r request, q client.CreateSignerRequest) (any, error) {
		return h.AddSigner(r.by, r.PathValue("bucket"), q)
	}))
	m.serve("DELETE /v1/bucket-signers/{bucket}/{id}", changing, func(r request) (any, error) {
		return done(h.RemoveSigner(r.by, r.PathValue("bucket"), r.PathValue("id")))
	})
}

func targetRoutes(m router, h *manage.Targets) {
	m.serve("GET /v1/targets", reading, func(r request) (any, error) {
		return h.List(r.by, r.query("account"))
	})
	// A target can redirect replication.
	m.serve("POST /v1/targets", asRoot, withBody(func(r request, q manage.TargetRequest) (any, error) {
		return h.Add(r.by, r.query("account"), q)
	}))
	m.serve("POST /v1/targets/{name}/test", operating, func(r request) (any, error) {
		return done(h.Test(r.by, r.query("account"), r.PathValue("name")))
	})
	m.serve("DELETE /v1/targets/{name}", operating, func(r request) (any, error) {
		return done(h.Remove(r.by, r.query("account"), r.PathValue("name")))
	})
}

func migrationRoutes(m router, h *manage.Migration) {
	m.serve("POST /v1/iam/import", asRoot.taking(bodyLarge), func(r request) (any, error) {
		return importUsers(h, r)
	})
	m.handle("POST /v1/s3", asRoot.taking(bodyStream), sendS3(h))
}

func rangeRoutes(m router, h *manage.Ranges) {
	m.serve("GET /v1/ranges", reading, func(r request) (any, error) {
		return h.List(r.by, r.query("name"), r.flag("directories"))
	})
	change := withBody(func(r request, q client.RangeRequest) (any, error) { return h.Change(r.by, path.Base(r.URL.Path), q) })
	m.serve("POST /v1/ranges/split", operating, change)
	m.serve("POST /v1/ranges/merge", operating, change)
	m.serve("POST /v1/ranges/move", operating, change)
}

func restoreRoutes(m router, h *manage.Offsite) {
	m.serve("GET /v1/offsite/points/{point}", restoring.reporting(), func(r request) (any, error) {
		return h.Contents(r.by, r.PathValue("point"))
	})
	m.handle("POST /v1/offsite/restore", restoring, answerWithProgress(func(r *http.Request, q client.OffsiteRestoreRequest, meter *record.Meter) (any, error) {
		return h.Restore(recordingOf(r).caller, q, meter)
	}))
}
