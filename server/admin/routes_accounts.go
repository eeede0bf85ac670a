package admin

import (
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server/manage"
)

// nameBody is the request that names an account.
type nameBody struct {
	Name string `json:"name"`
}

// keyBody is the request for a new access key or MFA device.
type keyBody struct {
	Account string `json:"account"`
}

func accountRoutes(m router, h *manage.Accounts) {
	m.serve("GET /v1/iam/accounts", reading, func(r request) (any, error) {
		return h.List(r.by)
	})
	m.serve("POST /v1/iam/accounts", asRoot, withBody(func(r request, q nameBody) (any, error) {
		return h.Create(r.by, q.Name)
	}))
	m.serve("DELETE /v1/iam/accounts/{name}", asRoot, func(r request) (any, error) {
		return done(h.Remove(r.by, r.PathValue("name")))
	})
	m.serve("GET /v1/iam/accounts/{name}/quota", reading.inConsole(forTenants), func(r request) (any, error) {
		return h.Quota(r.by, r.PathValue("name"))
	})
	m.serve("PATCH /v1/iam/accounts/{name}/quota", operating, func(r request) (any, error) {
		return h.ChangeQuota(r.by, r.PathValue("name"), func(q *iam.Quota) error { return readBody(r.Request, q) })
	})
	m.serve("GET /v1/iam/accounts/{name}/usage", reading.inConsole(forTenants), func(r request) (any, error) {
		return h.Usage(r.by, r.PathValue("name"))
	})
	m.serve("GET /v1/iam/keys", reading, func(r request) (any, error) {
		return h.AccessKeys(r.by, r.query("account"))
	})
	m.serve("POST /v1/iam/keys", asRoot, withBody(func(r request, q keyBody) (any, error) {
		return h.CreateAccessKey(r.by, q.Account)
	}))
	m.serve("POST /v1/iam/keys/import", asRoot, withBody(func(r request, q client.ImportAccessKeyRequest) (any, error) {
		return h.ImportAccessKey(r.by, q)
	}))
	m.serve("DELETE /v1/iam/keys/{id}", asRoot, func(r request) (any, error) {
		return done(h.DeleteAccessKey(r.by, r.PathValue("id")))
	})
	m.serve("POST /v1/iam/mfa", asRoot, withBody(func(r request, q keyBody) (any, error) {
		return h.CreateDevice(r.by, q.Account)
	}))
	m.serve("DELETE /v1/iam/mfa/{account}", asRoot, func(r request) (any, error) {
		return done(h.DeleteDevice(r.by, r.PathValue("account")))
	})
}

func analysisRoutes(m router, h *manage.Analysis) {
	m.serve("GET /v1/iam/findings", reading, func(r request) (any, error) {
		return h.Findings(r.by, r.query("account"), r.query("arn"))
	})
	m.serve("POST /v1/iam/explain", reading.inConsole(forEveryone), withBody(func(r request, q client.AccessQuery) (any, error) {
		return h.Explain(r.by, q)
	}))
}

func auditRoutes(m router, h *manage.Audit) {
	m.serve("GET /v1/audit", reading, func(r request) (any, error) {
		return searchAudit(h, r)
	})
}

func keyRoutes(m router, h *manage.Keys) {
	m.serve("GET /v1/keys", reading, func(r request) (any, error) {
		return h.List(r.by, r.query("account"))
	})
	m.serve("POST /v1/keys", changing, withBody(func(r request, q client.CreateKMSKeyRequest) (any, error) {
		return h.Create(r.by, r.query("account"), q)
	}))
	m.serve("POST /v1/keys/{key}/{action}", changing, func(r request) (any, error) {
		return h.Change(r.by, r.query("account"), r.PathValue("key"), r.PathValue("action"))
	})
	m.serve("DELETE /v1/keys/{key}", changing, withNumber("days", func(r request, days uint32) (any, error) {
		return h.Delete(r.by, r.query("account"), r.PathValue("key"), int(days))
	}))
}
