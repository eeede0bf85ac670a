package admin

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/pprof"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/recovery"
	"github.com/cairn-storage/cairn/store"
)

// routes makes the API for the services that are running. Each route needs an entry in [permissions].
func (s *Server) routes(running Services) *http.ServeMux {
	cfg := &s.cfg
	dev := cfg.Cell != nil
	nodes := localNodes(cfg.Nodes)
	volumes := volumeService{running.Volumes}
	files := fileService{running.Files}
	journals := journalChecker{running.Volumes}
	survey := surveyor{nodes, running.Volumes, &s.cache}
	m := authorizingMux{mux: http.NewServeMux(), resources: resources{cfg.Region, nodes, cfg.IAM, cfg.Keys, volumes, files}}
	withVolumes := m.onlyIf(running.Volumes != nil, errNoVolumes)

	statusHandler{nodes, survey}.register(m)
	activityHandler{cfg.IAM, cfg.Inspector, running.Metrics}.register(m)
	jobHandler{nodes}.register(m)
	scrubHandler{nodes, survey}.register(m)
	topologyHandler{nodes, survey, journals}.register(m)
	diskHandler{nodes, journals, dev}.register(m)
	devHandler{cfg.Cell}.register(m)
	rangeHandler{nodes, files}.register(m)
	upgradeHandler{nodes, files}.register(m)
	backupHandler{nodes, cfg.Keys, cfg.BucketKeys, journals}.register(m)
	accounts := accountHandler{nodes, cfg.IAM, cfg.Keys, volumes, files}
	offsiteHandler{running.Offsite, running.Restores, accounts}.register(m.onlyIf(running.Offsite != nil, errNoOffsite))
	credentialHandler{nodes, files, dev}.register(m)
	accounts.register(m)
	accessKeyHandler{cfg.IAM}.register(m)
	analyzerHandler{running.Analyzer}.register(m.onlyIf(running.Analyzer != nil, errNoAnalyzer))
	auditHandler{cfg.IAM, running.Audit}.register(m)
	kmsHandler{cfg.IAM, cfg.Keys}.register(m)
	targetHandler{cfg.IAM, cfg.Targets, cfg.Probe}.register(m)
	migrationHandler{cfg.IAM, running.S3, running.Entities}.register(m)
	bucketHandler{nodes, cfg.IAM, cfg.Day, running.S3}.register(m)
	bucketKeyHandler{nodes, cfg.Keys, cfg.BucketKeys, cfg.RootKeys}.register(m)
	signerHandler{cfg.BucketKeys}.register(m)
	lifecycleHandler{running.Lifecycle}.register(m.onlyIf(running.Lifecycle != nil, errNoS3))
	volumeHandler{nodes, cfg.IAM, volumes, running.NBD, running.SecuredNBD, s.tokenKeys}.register(withVolumes)
	snapshotHandler{cfg.IAM, volumes}.register(withVolumes)
	ruleHandler{volumes}.register(withVolumes)
	fileHandler{cfg.IAM, cfg.Keys, files}.register(m.onlyIf(running.Files != nil, errNoFiles))

	m.HandleFunc("GET /v1/identity", answer(func(*http.Request) (any, error) { return cfg.Identity(), nil }))
	m.HandleFunc("GET /healthz", answer(func(*http.Request) (any, error) { return OK{true}, nil }))
	m.HandleFunc("GET /metrics", serveMetrics(gatherer(cfg.Gatherer, survey, files)))
	m.HandleFunc("GET /debug/pprof/", pprof.Index)
	m.HandleFunc("GET /debug/pprof/profile", pprof.Profile)
	m.HandleFunc("GET /debug/pprof/trace", pprof.Trace)
	m.HandleFunc("GET /debug/pprof/symbol", pprof.Symbol)
	m.HandleFunc("/", answer(func(r *http.Request) (any, error) {
		return nil, &store.Error{Op: "admin call", Kind: store.KindNotFound, Resource: r.Method + " " + r.URL.Path}
	}))
	return m.mux
}

func (h statusHandler) register(m authorizingMux) {
	m.HandleFunc("GET /v1/status", answerFor(h.survey.facts, h.status))
	m.HandleFunc("GET /v1/status/recent", answer(h.recentStatus))
	m.HandleFunc("GET /v1/nodes", answerFor(h.survey.facts, h.listNodes))
	m.HandleFunc("GET /v1/doctor", answerFor(h.survey.facts, h.doctor))
	m.HandleFunc("GET /v1/census", answer(h.census))
	m.HandleFunc("GET /v1/durability", answerFor(h.nodes.findAny, h.durability))
	m.HandleFunc("GET /v1/usage", answerFor(h.survey.facts, h.usage))
	m.HandleFunc("GET /readyz", answerFor(h.survey.facts, h.ready))
}

func (h activityHandler) register(m authorizingMux) {
	m.HandleFunc("GET /v1/load", answer(h.load))
	m.HandleFunc("GET /v1/history", answer(h.history))
	m.HandleFunc("GET /v1/trace", answer(h.trace))
	m.HandleFunc("GET /v1/nodes/{name}/diagnostics", answer(h.diagnostics))
}

func (h jobHandler) register(m authorizingMux) {
	m.HandleFunc("GET /v1/jobs", answerFor(h.nodes.findReady, h.listJobs))
}

func (h scrubHandler) register(m authorizingMux) {
	m.HandleFunc("GET /v1/scrub", answerFor(h.survey.facts, h.scrubs))
	m.HandleFunc("GET /v1/scrub/metadata", answerFor(h.survey.facts, h.metadataScrubs))
	m.HandleFunc("POST /v1/scrub", answerBodyFor(h.nodes.findAny, h.setScrubSpeed))
}

func (h topologyHandler) register(m authorizingMux) {
	m.HandleFunc("GET /v1/plan", answer(h.planProgress))
	m.HandleFunc("POST /v1/plan", answerBody(h.plan(false)))
	m.HandleFunc("POST /v1/apply", answerBody(h.plan(true)))
	m.HandleFunc("POST /v1/plan/reencode", answer(h.reencode(false)))
	m.HandleFunc("POST /v1/apply/reencode", answer(h.reencode(true)))
	m.HandleFunc("POST /v1/plan/outage", answerBodyFor(h.survey.facts, h.planOutage))
	m.HandleFunc("POST /v1/plan/recover", h.recovery(recovery.Cluster.Plan))
	m.HandleFunc("POST /v1/recover", h.recovery(recovery.Cluster.Recover))
	m.HandleFunc("DELETE /v1/nodes/{name}", answer(h.removeNode))
	m.HandleFunc("GET /v1/nodes/{name}/ok-to-stop", answerFor(h.survey.facts, h.okToStop))
}

func (h diskHandler) register(m authorizingMux) {
	m.HandleFunc("POST /v1/disks", answerBody(h.addDisk))
	m.HandleFunc("POST /v1/disks/replace", answerBody(h.replaceDisk))
	m.HandleFunc("POST /v1/disks/reopen", answerBody(h.reopenDisk))
}

func (h devHandler) register(m authorizingMux) {
	m.HandleFunc("POST /v1/nodes/{name}/{action}", answer(h.nodeAction))
	m.HandleFunc("POST /v1/zones/{name}/{action}", answer(h.zoneAction))
}

func (h rangeHandler) register(m authorizingMux) {
	m.HandleFunc("GET /v1/ranges", answer(h.listRangesInScope))
	m.HandleFunc("POST /v1/ranges/split", answerBodyFor(h.nodes.findReady, h.changeRange))
	m.HandleFunc("POST /v1/ranges/merge", answerBodyFor(h.nodes.findReady, h.changeRange))
	m.HandleFunc("POST /v1/ranges/move", answerBodyFor(h.nodes.findReady, h.changeRange))
}

func (h upgradeHandler) register(m authorizingMux) {
	m.HandleFunc("GET /v1/upgrade", answerFor(h.nodes.findAny, h.upgradeStatus))
	m.HandleFunc("POST /v1/upgrade/finalize", answer(h.finalizeUpgrade))
}

func (h offsiteHandler) register(m authorizingMux) {
	m.HandleFunc("GET /v1/offsite/points", answer(h.points))
	m.HandleFunc("GET /v1/offsite/points/{point}", answer(h.contents))
	m.HandleFunc("POST /v1/offsite/forget", answer(h.forget))
	m.HandleFunc("POST /v1/offsite/forget-excluded", answer(h.forgetExcluded))
	m.HandleFunc("POST /v1/offsite/kit", answer(h.kit))
	m.HandleFunc("POST /v1/offsite/run", answerWithProgress(h.run))
	m.HandleFunc("POST /v1/offsite/verify", answerWithProgress(h.verify))
	m.HandleFunc("POST /v1/offsite/restore", answerWithProgress(h.restore))
}

func (h backupHandler) register(m authorizingMux) {
	m.HandleFunc("POST /v1/backup", h.backUp)
	m.HandleFunc("POST /v1/backup/stored", answerFor(h.nodes.findReady, h.backupStored))
	m.HandleFunc("POST /v1/restore/check", h.checkRestore)
	m.HandleFunc("POST /v1/restore/accept", answerFor(h.nodes.findReady, h.acceptRestore))
}

func (h credentialHandler) register(m authorizingMux) {
	m.HandleFunc("POST /v1/token", answer(h.invite))
	m.HandleFunc("POST /v1/token/revoke", answerFor(h.nodes.findAny, h.revokeTokens))
	m.HandleFunc("POST /v1/metrics-token", answer(h.metricsToken))
	m.HandleFunc("GET /v1/ca", answer(h.showCA))
	m.HandleFunc("POST /v1/ca/rotate", answer(h.rotateCA))
}

func (h accountHandler) register(m authorizingMux) {
	m.HandleFunc("GET /v1/iam/accounts", answer(h.accounts))
	m.HandleFunc("POST /v1/iam/accounts", answerBody(h.addAccount))
	m.HandleFunc("DELETE /v1/iam/accounts/{name}", answer(h.removeAccount))
	m.HandleFunc("GET /v1/iam/accounts/{name}/quota", answer(h.quota))
	m.HandleFunc("PATCH /v1/iam/accounts/{name}/quota", answer(h.changeQuota))
	m.HandleFunc("GET /v1/iam/accounts/{name}/usage", answer(h.accountUsage))
}

func (h accessKeyHandler) register(m authorizingMux) {
	m.HandleFunc("GET /v1/iam/keys", answer(h.listKeys))
	m.HandleFunc("POST /v1/iam/keys", answerBody(h.addKey))
	m.HandleFunc("POST /v1/iam/keys/import", answerBody(h.importKey))
	m.HandleFunc("DELETE /v1/iam/keys/{id}", answer(h.removeKey))
	m.HandleFunc("POST /v1/iam/mfa", answerBody(h.addDevice))
	m.HandleFunc("DELETE /v1/iam/mfa/{account}", answer(h.removeDevice))
}

func (h analyzerHandler) register(m authorizingMux) {
	m.HandleFunc("GET /v1/iam/findings", answer(h.findings))
	m.HandleFunc("POST /v1/iam/explain", answerBody(h.explain))
}

func (h auditHandler) register(m authorizingMux) {
	m.HandleFunc("GET /v1/audit", answer(h.searchAudit))
}

func (h kmsHandler) register(m authorizingMux) {
	m.HandleFunc("GET /v1/keys", answer(h.masterKeys))
	m.HandleFunc("POST /v1/keys", answerBody(h.createMasterKey))
	m.HandleFunc("POST /v1/keys/{key}/{action}", answer(h.masterKeyAction))
	m.HandleFunc("DELETE /v1/keys/{key}", answer(h.deleteMasterKey))
}

func (h targetHandler) register(m authorizingMux) {
	m.HandleFunc("GET /v1/targets", answer(h.listTargets))
	m.HandleFunc("POST /v1/targets", answerBodyFor(h.findAccount, h.addTarget))
	m.HandleFunc("POST /v1/targets/{name}/test", answerFor(h.findAccount, h.testTarget))
	m.HandleFunc("DELETE /v1/targets/{name}", answerFor(h.findAccount, h.removeTarget))
}

func (h migrationHandler) register(m authorizingMux) {
	m.HandleFunc("POST /v1/iam/import", answer(h.importIAM))
	m.HandleFunc("POST /v1/s3", h.sendS3)
}

func (h bucketHandler) register(m authorizingMux) {
	m.HandleFunc("GET /v1/buckets", answer(h.describeBuckets))
	m.HandleFunc("POST /v1/buckets", answerBody(h.createBucket))
	m.HandleFunc("DELETE /v1/buckets/{bucket}", answer(h.deleteBucket))
	m.HandleFunc("GET /v1/usage/buckets", answerFor(h.nodes.findReady, h.measurableBuckets))
	m.HandleFunc("GET /v1/usage/buckets/{bucket}", answerFor(h.nodes.findReady, h.bucketUsage))
	m.HandleFunc("GET /v1/buckets/{bucket}/size", answerFor(h.nodes.findReady, h.bucketSize))
	m.HandleFunc("GET /v1/buckets/{bucket}/replication", answerFor(h.nodes.findReady, h.bucketReplication))
	m.HandleFunc("POST /v1/buckets/{bucket}/replication/retry", answer(h.retryReplication))
}

func (h bucketKeyHandler) register(m authorizingMux) {
	m.HandleFunc("GET /v1/bucket-keys", answer(h.listBucketKeys))
	m.HandleFunc("POST /v1/bucket-keys/rewrap", answer(h.rewrapInScope))
	m.HandleFunc("POST /v1/bucket-keys/{bucket}/{action}", answer(h.bucketKeyAction))
}

func (h signerHandler) register(m authorizingMux) {
	m.HandleFunc("GET /v1/bucket-signers/{bucket}", answerFor(h.signedBucket, h.signers))
	m.HandleFunc("POST /v1/bucket-signers/{bucket}", answerBodyFor(h.signedBucket, h.addSigner))
	m.HandleFunc("DELETE /v1/bucket-signers/{bucket}/{id}", answerFor(h.signedBucket, h.removeSigner))
}

func (h lifecycleHandler) register(m authorizingMux) {
	m.HandleFunc("GET /v1/buckets/{bucket}/lifecycle", answer(h.lifecycleStatus))
	m.HandleFunc("POST /v1/buckets/{bucket}/lifecycle/run", answer(h.runLifecycle))
	m.HandleFunc("POST /v1/buckets/{bucket}/lifecycle/preview", answerBody(h.previewLifecycle))
}

func (h volumeHandler) register(m authorizingMux) {
	m.HandleFunc("GET /v1/volumes", answer(h.listVolumes))
	m.HandleFunc("POST /v1/volumes", answerBody(h.createVolume))
	m.HandleFunc("GET /v1/volumes/{volume}", answer(h.showVolume))
	m.HandleFunc("PATCH /v1/volumes/{volume}", answerBody(h.modifyVolume))
	m.HandleFunc("DELETE /v1/volumes/{volume}", answer(h.deleteVolume))
	m.HandleFunc("POST /v1/volumes/{volume}/restore", answerFor(h.volumes.findVolume, h.restoreVolume))
	m.HandleFunc("POST /v1/volumes/{volume}/revert", answerBody(h.revertVolume))
	m.HandleFunc("POST /v1/volumes/{volume}/disconnect", answerFor(h.volumes.findVolume, h.disconnectVolume))
	m.HandleFunc("GET /v1/volumes/{volume}/reservations", answerFor(h.volumes.findVolume, h.reservations))
	m.HandleFunc("POST /v1/volumes/{volume}/reservations", answerBody(h.reserve))
	m.HandleFunc("GET /v1/volumes/{volume}/content", answerFor(h.volumes.findVolume, h.volumeContent))
	m.HandleFunc("POST /v1/volume-certificates", answerBody(h.issueVolumeCertificate))
}

func (h snapshotHandler) register(m authorizingMux) {
	m.HandleFunc("POST /v1/volumes/{volume}/snapshots", answerBodyFor(h.volumes.findVolume, h.takeSnapshot))
	m.HandleFunc("GET /v1/snapshots", answer(h.listSnapshots))
	m.HandleFunc("POST /v1/snapshots", answerBody(h.startSnapshot))
	m.HandleFunc("POST /v1/snapshots/{id}/complete", answerFor(h.volumes.findSnapshot, h.completeSnapshot))
	m.HandleFunc("GET /v1/snapshots/{id}/blocks", answerFor(h.volumes.findSnapshot, h.snapshotBlocks))
	m.HandleFunc("GET /v1/snapshots/{id}/chunks/{chunk}", h.readChunk)
	m.HandleFunc("PUT /v1/snapshots/{id}/chunks/{chunk}", answerFor(h.volumes.findSnapshot, h.putChunk))
	m.HandleFunc("DELETE /v1/snapshots/{id}", answer(h.deleteSnapshot))
	m.HandleFunc("POST /v1/snapshots/{id}/restore", answerFor(h.volumes.findSnapshot, h.restoreSnapshot))
}

func (h ruleHandler) register(m authorizingMux) {
	m.HandleFunc("GET /v1/schedules", answer(h.schedules))
	m.HandleFunc("POST /v1/schedules", answerBody(h.addSchedule))
	m.HandleFunc("DELETE /v1/schedules/{name}", answer(h.removeSchedule))
	m.HandleFunc("GET /v1/retentions", answer(h.retentions))
	m.HandleFunc("POST /v1/retentions", answerBody(h.addRetention))
	m.HandleFunc("DELETE /v1/retentions/{name}", answer(h.removeRetention))
}

func (h fileHandler) register(m authorizingMux) {
	m.HandleFunc("GET /v1/files/{fs}/shares", answerFor(h.files.findFilesystem, h.listShares))
	m.HandleFunc("POST /v1/files/{fs}/shares", answerBodyFor(h.files.findFilesystem, h.createShare))
	m.HandleFunc("DELETE /v1/files/{fs}/shares/{share}", answerFor(h.files.findFilesystem, h.deleteShare))
	m.HandleFunc("GET /v1/files", answer(h.listFilesystems))
	m.HandleFunc("POST /v1/files", answerBody(h.createFilesystem))
	m.HandleFunc("GET /v1/files/{fs}", answerFor(h.files.findFilesystem, h.showFilesystem))
	m.HandleFunc("DELETE /v1/files/{fs}", answerFor(h.files.findFilesystem, h.deleteFilesystem))
	m.HandleFunc("GET /v1/files/{fs}/sessions", answerFor(h.files.findFilesystem, h.filesystemSessions))
	m.HandleFunc("GET /v1/nfs-exports", answer(h.listNFSExports))
	m.HandleFunc("GET /v1/files/{fs}/nfs", answerFor(h.files.findFilesystem, h.showNFSExport))
	m.HandleFunc("PATCH /v1/files/{fs}/nfs", answerBody(h.changeNFSExport))
	m.HandleFunc("GET /v1/files/{fs}/space", answerFor(h.files.findFilesystem, h.filesystemSpace))
	m.HandleFunc("GET /v1/files/{fs}/directories", answerFor(h.files.findFilesystem, h.filesystemDirectories))
	m.HandleFunc("GET /v1/files/{fs}/users", answerFor(h.files.findFilesystem, h.filesystemUsers))
	m.HandleFunc("PATCH /v1/files/{fs}/limits", answerBody(h.limitFilesystem))
	m.HandleFunc("PATCH /v1/files/{fs}", answerBodyFor(h.files.findFilesystem, h.changeFilesystem))
	m.HandleFunc("GET /v1/files/{fs}/trash", answerFor(h.files.findFilesystem, h.filesystemTrash))
	m.HandleFunc("DELETE /v1/files/{fs}/trash", answerFor(h.files.findFilesystem, h.emptyFilesystemTrash))
	m.HandleFunc("POST /v1/files/{fs}/restore", answerBodyFor(h.files.findFilesystem, h.restoreFile))
	m.HandleFunc("GET /v1/files/{fs}/buckets", answerFor(h.files.findFilesystem, h.filesystemBuckets))
	m.HandleFunc("POST /v1/files/{fs}/buckets", answerBodyFor(h.files.findFilesystem, h.exposeFilesystem))
	m.HandleFunc("DELETE /v1/files/{fs}/buckets/{bucket}", answerFor(h.files.findFilesystem, h.unexposeFilesystem))
	m.HandleFunc("POST /v1/files/{fs}/replication", answerBodyFor(h.files.findFilesystem, h.replicateFilesystem))
	m.HandleFunc("DELETE /v1/files/{fs}/replication", answerFor(h.files.findFilesystem, h.endReplication))
	m.HandleFunc("GET /v1/files/{fs}/snapshots", answerFor(h.files.findFilesystem, h.listFilesystemSnapshots))
	m.HandleFunc("POST /v1/files/{fs}/snapshots", answerBodyFor(h.files.findFilesystem, h.takeFilesystemSnapshot))
	m.HandleFunc("DELETE /v1/files/{fs}/snapshots/{snapshot}", answerFor(h.files.findFilesystem, h.deleteFilesystemSnapshot))
}

// OK is the answer of what has nothing else to say.
type OK struct {
	OK bool `json:"ok"`
}

// answer makes a handler of a function that returns what is to be sent.
func answer(f func(*http.Request) (any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		v, err := f(r)
		if err != nil {
			writeError(w, err)
			return
		}
		writeJSON(w, http.StatusOK, v)
	}
}

// answerFor is [answer] for a function of something that has to be found first, such as the volume in the path.
func answerFor[T any](find func(*http.Request) (T, error), f func(*http.Request, T) (any, error)) http.HandlerFunc {
	return answer(func(r *http.Request) (any, error) {
		found, err := find(r)
		if err != nil {
			return nil, err
		}
		return f(r, found)
	})
}

// answerBody is [answer] for a function of the request's JSON body.
func answerBody[T any](f func(*http.Request, T) (any, error)) http.HandlerFunc {
	return answer(func(r *http.Request) (any, error) {
		var body T
		if err := readBody(r, &body); err != nil {
			return nil, err
		}
		return f(r, body)
	})
}

// answerBodyFor combines [answerBody] and [answerFor]. It decodes the body first.
func answerBodyFor[T, B any](find func(*http.Request) (T, error), f func(*http.Request, T, B) (any, error)) http.HandlerFunc {
	return answerBody(func(r *http.Request, body B) (any, error) {
		found, err := find(r)
		if err != nil {
			return nil, err
		}
		return f(r, found, body)
	})
}

func writeJSON(w http.ResponseWriter, status int, v any) {
	if rec, ok := w.(*recording); ok {
		v = rec.check.hideDescription(v)
		v = rec.check.hideInReport(v)
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(v) // the client is gone if this fails
}

func writeError(w http.ResponseWriter, err error) {
	if rec, ok := w.(*recording); ok {
		rec.call.Fail(err)
	}
	body := client.Error{Message: err.Error(), Kind: client.Kind(store.KindOf(err))}
	var e *store.Error
	if errors.As(err, &e) {
		body.Hint = e.Hint
	}
	writeJSON(w, httpStatus(store.KindOf(err)), body)
}

// httpStatus is the one table from kinds to HTTP.
func httpStatus(k store.ErrKind) int {
	switch k {
	case store.KindInvalid:
		return http.StatusBadRequest
	case store.KindDenied:
		return http.StatusForbidden
	case store.KindNotFound:
		return http.StatusNotFound
	case store.KindExists, store.KindConflict, store.KindNotEmpty, store.KindPrecondition:
		return http.StatusConflict
	case store.KindTooLarge:
		return http.StatusRequestEntityTooLarge
	case store.KindNoSpace:
		return http.StatusInsufficientStorage
	case store.KindUnavailable, store.KindTimeout:
		return http.StatusServiceUnavailable
	}
	return http.StatusInternalServerError
}

// maxBody bounds a request's body.
const maxBody = 64 << 10

// readBody decodes a request's JSON. Unknown fields are refused: a typing
// mistake must not be taken for a default.
func readBody(r *http.Request, v any) error {
	b, err := io.ReadAll(http.MaxBytesReader(nil, r.Body, maxBody))
	if err != nil {
		return &store.Error{Op: "read request", Kind: store.KindInvalid, Err: err}
	}
	if len(b) == 0 {
		return nil
	}
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	if err := d.Decode(v); err != nil {
		return &store.Error{Op: "read request", Kind: store.KindInvalid, Err: fmt.Errorf("JSON: %w", err)}
	}
	if rec, ok := r.Context().Value(recordingKey{}).(*recording); ok {
		rec.body = v
	}
	return nil
}

// viewsOf converts each item of a list. The result is never nil, so its JSON is always an array.
func viewsOf[T, V any](items []T, view func(*T) V) []V {
	views := make([]V, len(items))
	for i := range items {
		views[i] = view(&items[i])
	}
	return views
}
