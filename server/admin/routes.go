package admin

import (
	"net/http"
	"net/http/pprof"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/keyops"
	"github.com/cairn-storage/cairn/node/recovery"
	"github.com/cairn-storage/cairn/server/manage"
	"github.com/cairn-storage/cairn/store"
)

// routes makes the API for the services that are running. This file has the routes about the cluster,
// and the others those of operations.
func (s *Server) routes(running Services) router {
	cfg := &s.cfg
	dev := cfg.Cell != nil
	nodes := localNodes(cfg.Nodes)
	files := fileService{running.Files}
	journals := journalChecker{running.Volumes}
	survey := surveyor{nodes, running.Volumes, &s.cache}
	m := router{ServeMux: http.NewServeMux(), gates: map[string]gate{}, region: cfg.Region, users: cfg.IAM}
	m.names = &manage.Names{Nodes: nodes, Volumes: running.VolumeOps}
	if running.Files != nil {
		m.names.Files = running.Files.Ops
	}

	statusHandler{nodes, survey}.register(m)
	activityHandler{m.names, cfg.IAM, cfg.Inspector, running.Metrics}.register(m)
	jobHandler{nodes}.register(m)
	scrubHandler{nodes, survey}.register(m)
	topologyHandler{nodes, survey, journals}.register(m)
	diskHandler{nodes, journals, dev}.register(m)
	devHandler{cfg.Cell}.register(m)
	upgradeHandler{nodes, files}.register(m)
	backupHandler{nodes, cfg.Keys, cfg.BucketKeys, journals}.register(m)
	credentialHandler{nodes, files, dev}.register(m)
	withOffsite := m.onlyIf(running.Offsite != nil, errNoOffsite)
	offsiteHandler{running.Offsite}.register(withOffsite)

	withS3 := m.onlyIf(running.S3 != nil, errNoS3)
	accounts := &manage.Accounts{Nodes: nodes, IAM: cfg.IAM, Keys: cfg.Keys, Volumes: running.volumes, Files: files.get}
	accountRoutes(m, accounts)
	rangeRoutes(m, &manage.Ranges{Names: m.names, Catalog: files.get})
	restoreRoutes(withOffsite, &manage.Offsite{Service: running.Offsite, Restores: running.Restores, Accounts: accounts})
	analysisRoutes(m.onlyIf(running.Analyzer != nil, errNoAnalyzer), &manage.Analysis{Analyzer: running.Analyzer})
	auditRoutes(m.onlyIf(running.Audit != nil, errNoAudit), &manage.Audit{IAM: cfg.IAM, Trail: running.Audit})
	keyRoutes(m, &manage.Keys{IAM: cfg.IAM, Keys: cfg.Keys, Ops: keyops.New(cfg.Keys, cfg.Region)})
	targetRoutes(m, &manage.Targets{IAM: cfg.IAM, Registry: cfg.Targets, Probe: cfg.Probe})
	migrationRoutes(withS3, &manage.Migration{IAM: cfg.IAM, S3: running.S3, Entities: running.Entities})
	bucketRoutes(m, withS3, &manage.Buckets{
		Nodes: nodes, IAM: cfg.IAM, Day: cfg.Day, Keys: cfg.Keys, BucketKeys: cfg.BucketKeys, RootKeys: cfg.RootKeys,
		Files: m.names.Files, S3: running.S3, Lifecycle: running.Lifecycle,
	})
	volumeRoutes(m.onlyIf(running.Volumes != nil, errNoVolumes), &manage.Volumes{
		Nodes: nodes, IAM: cfg.IAM, Ops: running.VolumeOps, NBD: running.NBD, Secured: running.SecuredNBD, TokenSubject: s.tokenKeys.subject,
	})
	fileRoutes(m.onlyIf(running.Files != nil, errNoFiles), &manage.Files{IAM: cfg.IAM, Nodes: nodes, Ops: m.names.Files, Files: running.Files})

	m.handle("GET /v1/identity", status.or(iam.ActionProvision), answer(func(*http.Request) (any, error) { return cfg.Identity(), nil }))
	m.handle("GET /healthz", public, answer(func(*http.Request) (any, error) { return OK{true}, nil }))
	m.handle("GET /metrics", gate{opener: iam.ActionReadMetrics}.or(iam.ActionReadAccount), serveMetrics(gatherer(cfg.Gatherer, survey, files), m.names))
	m.handle("GET /debug/pprof/", operating, pprof.Index)
	m.handle("GET /debug/pprof/profile", operating, pprof.Profile)
	m.handle("GET /debug/pprof/trace", operating, pprof.Trace)
	m.handle("GET /debug/pprof/symbol", operating, pprof.Symbol)
	m.handle("/", status, answer(func(r *http.Request) (any, error) {
		return nil, &store.Error{Op: "admin call", Kind: store.KindNotFound, Resource: r.Method + " " + r.URL.Path}
	}))
	return m
}

func (h statusHandler) register(m router) {
	m.handle("GET /v1/status", status, answerFor(h.survey.facts, h.status))
	m.handle("GET /v1/status/recent", status.or(iam.ActionProvision), answer(h.recentStatus))
	m.handle("GET /v1/nodes", status, answerFor(h.survey.facts, h.listNodes))
	m.handle("GET /v1/doctor", status, answerFor(h.survey.facts, h.doctor))
	m.handle("GET /v1/census", status, answer(h.census))
	m.handle("GET /v1/durability", status, answerFor(h.nodes.findAny, h.durability))
	m.handle("GET /v1/usage", status, answerFor(h.survey.facts, h.usage))
	m.handle("GET /readyz", public, answerFor(h.survey.facts, h.ready))
}

func (h activityHandler) register(m router) {
	m.handle("GET /v1/load", status, answer(h.load))
	m.handle("GET /v1/history", status, answer(h.history))
	m.handle("GET /v1/trace", operating.naming(), answer(h.trace))
	m.handle("GET /v1/nodes/{name}/diagnostics", operating.naming(), answer(h.diagnostics))
}

func (h jobHandler) register(m router) {
	m.handle("GET /v1/jobs", operating.naming(), answerFor(h.nodes.findReady, h.listJobs))
}

func (h scrubHandler) register(m router) {
	m.handle("GET /v1/scrub", status, answerFor(h.survey.facts, h.scrubs))
	m.handle("GET /v1/scrub/metadata", status, answerFor(h.survey.facts, h.metadataScrubs))
	m.handle("POST /v1/scrub", operating, answerBodyFor(h.nodes.findAny, h.setScrubSpeed))
}

func (h topologyHandler) register(m router) {
	recovering := asRoot.reporting()
	recovering.noQuorum = true
	m.handle("GET /v1/plan", status, answer(h.planProgress))
	m.handle("POST /v1/plan", status, answerBody(h.plan(false)))
	m.handle("POST /v1/apply", operating, answerBody(h.plan(true)))
	m.handle("POST /v1/plan/reencode", status, answer(h.reencode(false)))
	m.handle("POST /v1/apply/reencode", operating, answer(h.reencode(true)))
	m.handle("POST /v1/plan/outage", status, answerBodyFor(h.survey.facts, h.planOutage))
	m.handle("POST /v1/plan/recover", operating, h.recovery(recovery.Cluster.Plan))
	m.handle("POST /v1/recover", recovering, h.recovery(recovery.Cluster.Recover))
	m.handle("DELETE /v1/nodes/{name}", operating, answer(h.removeNode))
	m.handle("GET /v1/nodes/{name}/ok-to-stop", status, answerFor(h.survey.facts, h.okToStop))
}

func (h diskHandler) register(m router) {
	m.handle("POST /v1/disks", operating, answerBody(h.addDisk))
	m.handle("POST /v1/disks/replace", operating, answerBody(h.replaceDisk))
	m.handle("POST /v1/disks/reopen", operating, answerBody(h.reopenDisk))
}

func (h devHandler) register(m router) {
	m.handle("POST /v1/nodes/{name}/{action}", operating, answer(h.nodeAction))
	m.handle("POST /v1/zones/{name}/{action}", operating, answer(h.zoneAction))
}

func (h upgradeHandler) register(m router) {
	m.handle("GET /v1/upgrade", status, answerFor(h.nodes.findAny, h.upgradeStatus))
	m.handle("POST /v1/upgrade/finalize", operating, answer(h.finalizeUpgrade))
}

func (h offsiteHandler) register(m router) {
	m.handle("GET /v1/offsite/points", restoring.reporting(), answer(h.points))
	m.handle("POST /v1/offsite/forget", asRoot, answer(h.forget))
	m.handle("POST /v1/offsite/forget-excluded", asRoot, answer(h.forgetExcluded))
	m.handle("POST /v1/offsite/kit", asRoot.naming(), answer(h.kit))
	m.handle("POST /v1/offsite/run", asRoot.reporting(), answerWithProgress(h.run))
	m.handle("POST /v1/offsite/verify", asRoot.naming(), answerWithProgress(h.verify))
}

func (h backupHandler) register(m router) {
	m.handle("POST /v1/backup", asRoot, h.backUp)
	m.handle("POST /v1/backup/stored", asRoot, answerFor(h.nodes.findReady, h.backupStored))
	m.handle("POST /v1/restore/check", asRoot.naming(), h.checkRestore)
	m.handle("POST /v1/restore/accept", asRoot, answerFor(h.nodes.findReady, h.acceptRestore))
}

func (h credentialHandler) register(m router) {
	m.handle("POST /v1/token", asRoot, answer(h.invite))
	m.handle("POST /v1/token/revoke", asRoot, answerFor(h.nodes.findAny, h.revokeTokens))
	m.handle("POST /v1/metrics-token", asRoot, answer(h.metricsToken))
	m.handle("GET /v1/ca", status, answer(h.showCA))
	m.handle("POST /v1/ca/rotate", asRoot, answer(h.rotateCA))
}
