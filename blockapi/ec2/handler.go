package ec2

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/volumeops"
	"github.com/cairn-storage/cairn/internal/clustertime"
)

// Service is the API's name in the credential's scope.
const Service = "ec2"

// Config is what the API needs.
type Config struct {
	Volumes *volumeops.Service
	IAM     *iam.Service
	Region  string
	// Zones returns the names of the cluster's zones.
	Zones      func() []string
	NBD        *NBD // nil: it is not served with TLS
	Logger     *slog.Logger
	Registerer prometheus.Registerer // nil: no metrics
}

// Handler serves the API. Make one with [New].
type Handler struct {
	volumes *volumeops.Service
	iam     *iam.Service
	gate    *access.Gate
	region  string
	nbd     *NBD
	zones   func() []string
	now     func() time.Time
}

// New returns a handler. Close it.
func New(cfg Config) (*Handler, error) {
	gate, err := access.New(access.Config{
		Service: Service, IAM: cfg.IAM, Region: cfg.Region, Logger: cfg.Logger, Registerer: cfg.Registerer,
	})
	return &Handler{volumes: cfg.Volumes, iam: cfg.IAM, gate: gate, region: cfg.Region, zones: cfg.Zones, nbd: cfg.NBD, now: clustertime.Now}, err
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
	*params
	caller  *caller.Caller
	listing *volumeops.Listing // set by describe
	action  string             // with its service
	ctx     context.Context
	who     string // canonical id
	host    string // that the request was sent to
}

func (h *Handler) answer(r *access.Request, err error) *access.Reply {
	if err != nil {
		return refusal(r, "", err)
	}
	p, err := parse(r)
	if err != nil {
		return refusal(r, "", err)
	}
	action := p.str("Action")
	run, ok := operations[action]
	if !ok {
		return refusal(r, "", apiError("InvalidAction", "The action "+action+" is not valid for this web service, or Cairn does not support it."))
	}
	p.str("Version")
	result, err := run(&request{Handler: h, params: p, caller: r.Caller(), action: Service + ":" + action, ctx: r.Context(), who: r.Who.CanonicalID, host: r.Host})
	if errors.Is(err, caller.ErrDryRun) {
		err = apiError("DryRunOperation", "Request would have succeeded, but DryRun flag is set.")
	}
	if err != nil {
		return refusal(r, action, err)
	}
	return document(r, action, result)
}

// ready ends the decoding of a request, and returns the first mistake in its parameters.
func (q *request) ready() error {
	if q.flag("DryRun") {
		q.caller.DryRun()
	}
	return q.mistake()
}

// describe is ready for an action that has no resource.
func (q *request) describe() (err error) {
	if err := q.ready(); err != nil {
		return err
	}
	q.listing, err = q.volumes.Describe(q.caller, q.action)
	return err
}
