package efs

import (
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/fileops"
	"github.com/cairn-storage/cairn/internal/intake"
)

// Service is the API's name in the credential's scope.
const Service = "elasticfilesystem"

// Config is what the API needs.
type Config struct {
	Files  *catalog.Catalog
	IAM    *iam.Service
	Keys   *kms.Service
	Region string
	// NFS is the host:port of the NFS load balancer, if there is one.
	NFS string
	// Hosts returns where the nodes of each zone are: names or addresses without a port.
	Hosts      func() map[string][]string
	Logger     *slog.Logger
	Registerer prometheus.Registerer // nil: no metrics
}

// Handler serves the API. Make one with [New].
type Handler struct {
	cfg     Config
	ops     *fileops.Service
	gate    *access.Gate
	actions []string // that policies can name
}

// New returns a handler. Close it.
func New(cfg Config) (*Handler, error) {
	gate, err := access.New(access.Config{
		Service: Service, Unsigned: true, IAM: cfg.IAM, Region: cfg.Region, Logger: cfg.Logger, Registerer: cfg.Registerer,
	})
	return &Handler{cfg, fileops.New(cfg.Files, cfg.Keys, cfg.Region), gate, actions()}, err
}

// Close takes the metrics back.
func (h *Handler) Close() { h.gate.Close() }

// ServeHTTP implements http.Handler.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h.gate.Serve(w, r, nil, h.answer)
}

// request is one request on its way through the API.
type request struct {
	*Handler
	*access.Request
	caller *caller.Caller
	op     *operation
	id     string   // of the path
	keys   iam.Keys // the condition keys of what the request says
}

// who returns the canonical id of the account in which the request is made.
func (q *request) who() string { return q.Who.CanonicalID }

// prefix is the version of the API, with which all paths begin.
const prefix = "/2015-02-01/"

func (h *Handler) answer(r *access.Request, err error) *access.Reply {
	if err != nil {
		return refusal("", err)
	}
	path, known := strings.CutPrefix(r.Path, prefix)
	q := &request{Handler: h, Request: r, caller: r.Caller(), keys: iam.Keys{}}
	path = strings.NewReplacer(q.arn("file-system/"), "", q.arn("access-point/"), "").Replace(path) // ids do as well
	// Some clients end the path of DescribeTags with a slash, and some do not.
	path = strings.TrimSuffix(path, "/")
	for i := range operations {
		op := &operations[i]
		id, ok := op.matches(r.Method, path)
		if !known || !ok {
			continue
		}
		q.op, q.id = op, id
		v, err := op.serve(q)
		if err != nil {
			return refusal(op.name, err)
		}
		a := document(op.status, v)
		a.Operation = op.name
		return a
	}
	return refusal("", &access.Error{Status: http.StatusNotFound, Code: "UnknownOperationException", Message: r.Method + " " + r.Path + " is not an operation of EFS, or Cairn does not support it."})
}

// matches reports whether a method and a path ask for the operation, and returns the id in the
// path.
func (o *operation) matches(method, path string) (id string, ok bool) {
	want, got := strings.Split(o.path, "/"), strings.Split(path, "/")
	if method != o.method || len(want) != len(got) {
		return "", false
	}
	for i, w := range want {
		if w == "ID" {
			id = got[i]
		} else if w != got[i] {
			return "", false
		}
	}
	return id, true
}

func (o *operation) serve(q *request) (any, error) {
	for _, p := range q.Query {
		if !slices.Contains(o.query, p.Name) {
			return nil, bad("%s has no parameter %.80q.", o.name, p.Name)
		}
	}
	return o.run(q)
}

// body reads the request's document into v. A field that is not in it is refused.
func (q *request) body(v any) error {
	if err := intake.DecodeJSON(q.Body, v, intake.MaxValues); err != nil && !errors.Is(err, io.EOF) {
		return bad("The request is malformed, or uses a feature that Cairn does not support: %v.", err)
	}
	return nil
}

// document answers with JSON, or with nothing.
func document(status int, v any) *access.Reply {
	if v == nil {
		return &access.Reply{Status: status}
	}
	b, err := json.Marshal(v)
	if err != nil {
		panic("efs: " + err.Error()) // only for a type that no JSON can be made of
	}
	return &access.Reply{Status: status, Header: map[string]string{"Content-Type": "application/json"}, Body: b}
}
