package ebs

import (
	"encoding/json"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/volumeops"
	"github.com/cairn-storage/cairn/internal/clustertime"
)

// Service is the API's name in the credential's scope.
const Service = "ebs"

// Config is what the API needs.
type Config struct {
	Volumes    *volumeops.Service
	IAM        *iam.Service
	Region     string
	Logger     *slog.Logger
	Registerer prometheus.Registerer // nil: no metrics
}

// Handler serves the API. Make one with [New].
type Handler struct {
	volumes *volumeops.Service
	gate    *access.Gate
	now     func() time.Time
}

// New returns a handler. Close it.
func New(cfg Config) (*Handler, error) {
	gate, err := access.New(access.Config{
		Service: Service, Unsigned: true, IAM: cfg.IAM, Region: cfg.Region, Logger: cfg.Logger, Registerer: cfg.Registerer,
	})
	return &Handler{volumes: cfg.Volumes, gate: gate, now: clustertime.Now}, err
}

// Close takes the metrics back.
func (h *Handler) Close() { h.gate.Close() }

// ServeHTTP implements http.Handler. Blocks are read into the buffers that they are
// stored from.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodPut {
		h.gate.Serve(w, r, nil, h.answer)
		return
	}
	var buf []byte
	defer func() {
		if buf != nil {
			h.volumes.FreeBlock(buf)
		}
	}()
	h.gate.Serve(w, r, &access.Block{Size: machine.BlockSize, Buffer: func() []byte {
		buf = h.volumes.BlockBuffer()
		return buf
	}}, h.answer)
}

// request is one request on its way through the API.
type request struct {
	*Handler
	*access.Request
	id    catalog.SnapshotID // of the path
	index uint32             // of the path
}

// operation is what a method and a path ask for.
type operation struct {
	method string
	path   string // its parts, with ID and INDEX for those
	name   string
	run    func(*request) (*access.Reply, error)
}

var operations = []operation{
	{http.MethodPost, "/snapshots", "StartSnapshot", startSnapshot},
	{http.MethodPut, "/snapshots/ID/blocks/INDEX", "PutSnapshotBlock", putBlock},
	{http.MethodPost, "/snapshots/completion/ID", "CompleteSnapshot", completeSnapshot},
	{http.MethodGet, "/snapshots/ID/blocks", "ListSnapshotBlocks", listBlocks},
	{http.MethodGet, "/snapshots/ID/changedblocks", "ListChangedBlocks", listChangedBlocks},
	{http.MethodGet, "/snapshots/ID/blocks/INDEX", "GetSnapshotBlock", getBlock},
}

func (h *Handler) answer(r *access.Request, err error) *access.Reply {
	if err != nil {
		return refusal("", err)
	}
	for _, op := range operations {
		q := &request{Handler: h, Request: r}
		if op.method != r.Method || !q.follows(op.path) {
			continue
		}
		if err := q.parsePath(op.path); err != nil {
			return refusal(op.name, err)
		}
		a, err := op.run(q)
		if err != nil {
			return refusal(op.name, err)
		}
		a.Operation = op.name
		return a
	}
	return refusal("", access.Errorf(http.StatusNotFound, "UnknownOperationException", "%s %s is not an operation of the EBS direct APIs.", r.Method, r.Path))
}

// follows reports whether the request's path has the parts of a pattern.
func (q *request) follows(pattern string) bool {
	want, got := strings.Split(pattern, "/"), strings.Split(q.Path, "/")
	if len(want) != len(got) {
		return false
	}
	for i, w := range want {
		if w != "ID" && w != "INDEX" && w != got[i] {
			return false
		}
	}
	return true
}

func (q *request) parsePath(pattern string) (err error) {
	got := strings.Split(q.Path, "/")
	for i, w := range strings.Split(pattern, "/") {
		switch w {
		case "ID":
			if q.id, err = catalog.ParseSnapshotID(got[i]); err != nil {
				return invalid("INVALID_SNAPSHOT_ID", "The snapshot ID %q is invalid.", got[i])
			}
		case "INDEX":
			if q.index, err = number(got[i], "the block index", 1<<32-1); err != nil {
				return err
			}
		}
	}
	return nil
}

// document answers with JSON.
func document(status int, v any) *access.Reply {
	b, err := json.Marshal(v)
	if err != nil {
		panic("ebs: " + err.Error()) // only for a type that no JSON can be made of
	}
	return &access.Reply{Status: status, Header: map[string]string{"Content-Type": "application/json"}, Body: b}
}
