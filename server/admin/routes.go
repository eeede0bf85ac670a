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

// routes is the API. Each route needs an entry in [permissions].
func (s *Server) routes() *http.ServeMux {
	m := authorizingMux{http.NewServeMux(), s}
	m.HandleFunc("GET /v1/status", answer(s.status))
	m.HandleFunc("GET /v1/status/recent", answer(s.recentStatus))
	m.HandleFunc("GET /v1/nodes", answer(s.nodes))
	m.HandleFunc("GET /v1/doctor", answer(s.doctor))
	m.HandleFunc("GET /v1/census", answer(s.census))
	m.HandleFunc("GET /v1/scrub", answer(s.scrubs))
	m.HandleFunc("GET /v1/scrub/metadata", answer(s.metadataScrubs))
	m.HandleFunc("POST /v1/scrub", answer(s.setScrubSpeed))
	m.HandleFunc("GET /v1/plan", answer(s.planProgress))
	m.HandleFunc("POST /v1/plan", answer(s.plan(false)))
	m.HandleFunc("POST /v1/apply", answer(s.plan(true)))
	m.HandleFunc("POST /v1/plan/reencode", answer(s.reencode(false)))
	m.HandleFunc("POST /v1/apply/reencode", answer(s.reencode(true)))
	m.HandleFunc("POST /v1/plan/outage", answer(s.planOutage))
	m.HandleFunc("POST /v1/plan/recover", answer(s.recovery(recovery.Cluster.Plan)))
	m.HandleFunc("POST /v1/recover", answer(s.recovery(recovery.Cluster.Recover)))
	m.HandleFunc("DELETE /v1/nodes/{name}", answer(s.removeNode))
	m.HandleFunc("GET /v1/nodes/{name}/ok-to-stop", answer(s.okToStop))
	m.HandleFunc("GET /v1/ranges", answer(s.listRangesInScope))
	m.HandleFunc("POST /v1/ranges/split", answer(s.changeRange))
	m.HandleFunc("POST /v1/ranges/merge", answer(s.changeRange))
	m.HandleFunc("POST /v1/ranges/move", answer(s.changeRange))
	m.HandleFunc("GET /v1/upgrade", answer(s.upgradeStatus))
	m.HandleFunc("POST /v1/upgrade/finalize", answer(s.finalizeUpgrade))
	m.HandleFunc("GET /v1/durability", answer(s.durability))
	m.HandleFunc("GET /v1/usage", answer(s.usage))
	m.HandleFunc("GET /v1/load", answer(s.load))
	m.HandleFunc("GET /v1/history", answer(s.history))
	m.HandleFunc("GET /v1/trace", answer(s.trace))
	m.HandleFunc("GET /v1/nodes/{name}/diagnostics", answer(s.diagnostics))
	m.HandleFunc("GET /v1/buckets", answer(s.describeBuckets))
	m.HandleFunc("POST /v1/buckets", answer(s.createBucket))
	m.HandleFunc("DELETE /v1/buckets/{bucket}", answer(s.deleteBucket))
	m.HandleFunc("GET /v1/usage/buckets", answer(s.measurableBuckets))
	m.HandleFunc("GET /v1/usage/buckets/{bucket}", answer(s.bucketUsage))
	m.HandleFunc("POST /v1/nodes/{name}/{action}", answer(s.nodeAction))
	m.HandleFunc("POST /v1/disks", answer(s.addDisk))
	m.HandleFunc("POST /v1/disks/replace", answer(s.replaceDisk))
	m.HandleFunc("POST /v1/disks/reopen", answer(s.reopenDisk))
	m.HandleFunc("POST /v1/zones/{name}/{action}", answer(s.zoneAction))
	m.HandleFunc("POST /v1/backup", s.backUp)
	m.HandleFunc("POST /v1/backup/stored", answer(s.backupStored))
	m.HandleFunc("POST /v1/restore/check", s.checkRestore)
	m.HandleFunc("POST /v1/restore/accept", answer(s.acceptRestore))
	m.HandleFunc("POST /v1/token", answer(s.invite))
	m.HandleFunc("POST /v1/token/revoke", answer(s.revokeTokens))
	m.HandleFunc("POST /v1/metrics-token", answer(s.metricsToken))
	m.HandleFunc("GET /v1/ca", answer(s.showCA))
	m.HandleFunc("POST /v1/ca/rotate", answer(s.rotateCA))
	m.HandleFunc("GET /v1/bucket-keys", answer(s.bucketKeys))
	m.HandleFunc("POST /v1/bucket-keys/rewrap", answer(s.rewrapInScope))
	m.HandleFunc("POST /v1/bucket-keys/{bucket}/{action}", answer(s.bucketKeyAction))
	m.HandleFunc("GET /v1/bucket-signers/{bucket}", answer(s.signers))
	m.HandleFunc("POST /v1/bucket-signers/{bucket}", answer(s.addSigner))
	m.HandleFunc("DELETE /v1/bucket-signers/{bucket}/{id}", answer(s.removeSigner))
	m.HandleFunc("GET /v1/buckets/{bucket}/replication", answer(s.bucketReplication))
	m.HandleFunc("POST /v1/buckets/{bucket}/replication/retry", answer(s.retryReplication))
	m.HandleFunc("GET /v1/iam/accounts", answer(s.accounts))
	m.HandleFunc("POST /v1/iam/accounts", answer(s.addAccount))
	m.HandleFunc("DELETE /v1/iam/accounts/{name}", answer(s.removeAccount))
	m.HandleFunc("GET /v1/iam/accounts/{name}/quota", answer(s.quota))
	m.HandleFunc("PATCH /v1/iam/accounts/{name}/quota", answer(s.changeQuota))
	m.HandleFunc("GET /v1/iam/accounts/{name}/usage", answer(s.accountUsage))
	m.HandleFunc("GET /v1/iam/keys", answer(s.keys))
	m.HandleFunc("POST /v1/iam/keys", answer(s.addKey))
	m.HandleFunc("POST /v1/iam/keys/import", answer(s.importKey))
	m.HandleFunc("DELETE /v1/iam/keys/{id}", answer(s.removeKey))
	m.HandleFunc("POST /v1/iam/import", answer(s.importIAM))
	m.HandleFunc("POST /v1/s3", s.sendS3)
	m.HandleFunc("GET /v1/iam/findings", s.ofAnalyzer(findings))
	m.HandleFunc("POST /v1/iam/explain", s.ofAnalyzer(explain))
	m.HandleFunc("POST /v1/iam/mfa", answer(s.addDevice))
	m.HandleFunc("DELETE /v1/iam/mfa/{account}", answer(s.removeDevice))
	m.HandleFunc("GET /v1/keys", answer(s.masterKeys))
	m.HandleFunc("POST /v1/keys", answer(s.createMasterKey))
	m.HandleFunc("POST /v1/keys/{key}/{action}", answer(s.masterKeyAction))
	m.HandleFunc("DELETE /v1/keys/{key}", answer(s.deleteMasterKey))
	m.HandleFunc("GET /v1/audit", answer(s.searchAudit))
	m.HandleFunc("GET /v1/targets", answer(s.listTargets))
	m.HandleFunc("POST /v1/targets", answer(s.addTarget))
	m.HandleFunc("POST /v1/targets/{name}/test", answer(s.testTarget))
	m.HandleFunc("DELETE /v1/targets/{name}", answer(s.removeTarget))
	m.HandleFunc("GET /v1/buckets/{bucket}/lifecycle", s.ofLifecycle(lifecycleStatus))
	m.HandleFunc("POST /v1/buckets/{bucket}/lifecycle/run", s.ofLifecycle(runLifecycle))
	m.HandleFunc("POST /v1/buckets/{bucket}/lifecycle/preview", s.ofLifecycle(previewLifecycle))
	m.HandleFunc("GET /v1/volumes", answer(s.listVolumes))
	m.HandleFunc("POST /v1/volumes", answer(s.createVolume))
	m.HandleFunc("GET /v1/volumes/{volume}", answer(s.showVolume))
	m.HandleFunc("PATCH /v1/volumes/{volume}", answer(s.modifyVolume))
	m.HandleFunc("DELETE /v1/volumes/{volume}", answer(s.deleteVolume))
	m.HandleFunc("POST /v1/volumes/{volume}/restore", answer(s.restoreVolume))
	m.HandleFunc("POST /v1/volumes/{volume}/revert", answer(s.revertVolume))
	m.HandleFunc("POST /v1/volumes/{volume}/disconnect", answer(s.disconnectVolume))
	m.HandleFunc("POST /v1/volumes/{volume}/snapshots", answer(s.takeSnapshot))
	m.HandleFunc("GET /v1/volumes/{volume}/reservations", answer(s.reservations))
	m.HandleFunc("POST /v1/volumes/{volume}/reservations", answer(s.reserve))
	m.HandleFunc("GET /v1/volumes/{volume}/content", answer(s.volumeContent))
	m.HandleFunc("POST /v1/volume-certificates", answer(s.issueVolumeCertificate))
	m.HandleFunc("GET /v1/files/{fs}/shares", answer(s.listShares))
	m.HandleFunc("POST /v1/files/{fs}/shares", answer(s.createShare))
	m.HandleFunc("DELETE /v1/files/{fs}/shares/{share}", answer(s.deleteShare))
	m.HandleFunc("GET /v1/files", answer(s.listFilesystems))
	m.HandleFunc("POST /v1/files", answer(s.createFilesystem))
	m.HandleFunc("GET /v1/files/{fs}", answer(s.showFilesystem))
	m.HandleFunc("DELETE /v1/files/{fs}", answer(s.deleteFilesystem))
	m.HandleFunc("GET /v1/files/{fs}/sessions", answer(s.filesystemSessions))
	m.HandleFunc("GET /v1/files/{fs}/space", answer(s.filesystemSpace))
	m.HandleFunc("GET /v1/files/{fs}/directories", answer(s.filesystemDirectories))
	m.HandleFunc("GET /v1/files/{fs}/users", answer(s.filesystemUsers))
	m.HandleFunc("PATCH /v1/files/{fs}/limits", answer(s.limitFilesystem))
	m.HandleFunc("PATCH /v1/files/{fs}", answer(s.changeFilesystem))
	m.HandleFunc("GET /v1/files/{fs}/trash", answer(s.filesystemTrash))
	m.HandleFunc("DELETE /v1/files/{fs}/trash", answer(s.emptyFilesystemTrash))
	m.HandleFunc("POST /v1/files/{fs}/restore", answer(s.restoreFile))
	m.HandleFunc("GET /v1/files/{fs}/buckets", answer(s.filesystemBuckets))
	m.HandleFunc("POST /v1/files/{fs}/buckets", answer(s.exposeFilesystem))
	m.HandleFunc("DELETE /v1/files/{fs}/buckets/{bucket}", answer(s.unexposeFilesystem))
	m.HandleFunc("POST /v1/files/{fs}/replication", answer(s.replicateFilesystem))
	m.HandleFunc("DELETE /v1/files/{fs}/replication", answer(s.endReplication))
	m.HandleFunc("GET /v1/files/{fs}/snapshots", answer(s.listFilesystemSnapshots))
	m.HandleFunc("POST /v1/files/{fs}/snapshots", answer(s.takeFilesystemSnapshot))
	m.HandleFunc("DELETE /v1/files/{fs}/snapshots/{snapshot}", answer(s.deleteFilesystemSnapshot))
	m.HandleFunc("GET /v1/snapshots", answer(s.listSnapshots))
	m.HandleFunc("POST /v1/snapshots", answer(s.startSnapshot))
	m.HandleFunc("POST /v1/snapshots/{id}/complete", answer(s.completeSnapshot))
	m.HandleFunc("GET /v1/snapshots/{id}/blocks", answer(s.snapshotBlocks))
	m.HandleFunc("GET /v1/snapshots/{id}/chunks/{chunk}", s.readChunk)
	m.HandleFunc("PUT /v1/snapshots/{id}/chunks/{chunk}", answer(s.putChunk))
	m.HandleFunc("DELETE /v1/snapshots/{id}", answer(s.deleteSnapshot))
	m.HandleFunc("POST /v1/snapshots/{id}/restore", answer(s.restoreSnapshot))
	m.HandleFunc("GET /v1/schedules", answer(s.schedules))
	m.HandleFunc("POST /v1/schedules", answer(s.addSchedule))
	m.HandleFunc("DELETE /v1/schedules/{name}", answer(s.removeSchedule))
	m.HandleFunc("GET /v1/retentions", answer(s.retentions))
	m.HandleFunc("POST /v1/retentions", answer(s.addRetention))
	m.HandleFunc("DELETE /v1/retentions/{name}", answer(s.removeRetention))
	m.HandleFunc("GET /healthz", answer(func(*http.Request) (any, error) { return OK{true}, nil }))
	m.HandleFunc("GET /readyz", answer(s.ready))
	m.HandleFunc("GET /metrics", s.serveMetrics(s.gatherer()))
	m.HandleFunc("GET /debug/pprof/", pprof.Index)
	m.HandleFunc("GET /debug/pprof/profile", pprof.Profile)
	m.HandleFunc("GET /debug/pprof/trace", pprof.Trace)
	m.HandleFunc("GET /debug/pprof/symbol", pprof.Symbol)
	m.HandleFunc("/", answer(func(r *http.Request) (any, error) {
		return nil, &store.Error{Op: "admin call", Kind: store.KindNotFound, Resource: r.Method + " " + r.URL.Path}
	}))
	return m.ServeMux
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
