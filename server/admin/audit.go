package admin

import (
	"cmp"
	"context"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/audit/history"
	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/internal/intake"
	"github.com/cairn-storage/cairn/server/manage"
	"github.com/cairn-storage/cairn/store"
)

// recording is the answer to a call that may be recorded.
type recording struct {
	http.ResponseWriter
	call     audit.Call
	admitted bool
	denied   bool           // the response is a denial
	arriving bool           // the request was authenticated before its body had ended
	late     *confirmedBody // nil: the body had arrived by then
	caller   *caller.Caller // nil until the request is authenticated
	names    *manage.Names  // if set, it decides which names the response has
	claim    *intake.Claim  // the memory of the body; nil if none was read
	body     any            // as readBody has decoded it
}

// Unwrap is for http.ResponseController.
func (w *recording) Unwrap() http.ResponseWriter { return w.ResponseWriter }

type recordingKey struct{}

func recordingOf(r *http.Request) *recording { return r.Context().Value(recordingKey{}).(*recording) }

// administrator is who has the token of a node's directory, or is on the machine of a dev cluster.
var administrator = &audit.Caller{Type: "Administrator", UserName: "admin"}

// audited guards the routes, and records each call that is refused or may change something: under
// the name of each AWS action that it performs, or else under its method and route. Answers are not
// recorded: some are secrets. A client has not got the end of its answer before the record is durable.
func (s *Server) audited(routes router) http.Handler {
	guarded := s.auth.guard(routes)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		rec := &recording{ResponseWriter: w}
		r = r.WithContext(context.WithValue(r.Context(), recordingKey{}, rec))
		defer func() { rec.claim.Release() }()
		guarded.ServeHTTP(rec, r)
		a, c := s.current.Load().audit, &rec.call // the audit may have started during the call
		if rec.caller != nil && !rec.caller.Proceeded() && rec.denied {
			rec.admitted = false
		}
		if a == nil || rec.admitted && !recorded(r) || caller.IsDryRun(r.Context()) {
			return
		}
		_, route := routes.Handler(r)
		actions := []string{""}
		if rec.caller != nil && len(rec.caller.Performed()) > 0 {
			actions = rec.caller.Performed()
		}
		opener := routes.gates[route].opener
		route = strings.Replace(route, "{action}", cmp.Or(r.PathValue("action"), "{action}"), 1)
		c.ReadOnly = r.Method == http.MethodGet || r.Method == http.MethodHead || opener == iam.ActionRead && route != "/"
		if c.Over(r); rec.admitted {
			c.Input = map[string]any{"path": r.URL.Path, "query": r.URL.Query(), "body": rec.body}
		}
		s.keepInRootAccount(r.Context(), c)
		for _, action := range actions {
			c.Service, c.Name = audit.Admin, route
			if service, name, ok := strings.Cut(action, ":"); ok {
				c.Service, c.Name = service, name
				c.Additional = audit.AdminCall{Via: audit.Admin, Route: route}
			}
			a.Record(r.Context(), c)
		}
	})
}

// recorded reports whether a request gets an audit record although it was not refused.
func recorded(r *http.Request) bool {
	reads := r.Method == http.MethodGet || r.Method == http.MethodHead
	return !reads && !strings.HasSuffix(r.Pattern, "/{chunk}") && r.Pattern != "POST /v1/s3" // S3 records its own
}

// keepInRootAccount puts a token's caller into the root account if the call has resources.
// Otherwise only their owners would get a record.
func (s *Server) keepInRootAccount(ctx context.Context, c *audit.Call) {
	if c.Caller == nil || len(c.Resources) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*time.Second)
	defer cancel()
	root, err := s.cfg.IAM.Find(ctx, iam.RootAccount)
	if err != nil {
		c.Resources = nil
		return
	}
	caller := *c.Caller
	caller.Account = iam.AccountID(root.CanonicalID)
	c.Caller = &caller
}

// maxRecords bounds a page of the history.
const maxRecords = 1000

// searchAudit decodes a search of the audit history.
func searchAudit(h *manage.Audit, r request) (any, error) {
	f := history.Filter{
		Name: r.query("name"), Source: r.query("source"), User: r.query("user"), AccessKey: r.query("access_key"),
		Resource: r.query("resource"), Failed: r.flag("errors"),
	}
	if r.flag("changes") {
		f.ReadOnly = new(false)
	}
	limit, err := strconv.Atoi(cmp.Or(r.query("limit"), "50"))
	for name, t := range map[string]*time.Time{"since": &f.Since, "until": &f.Until} {
		if err == nil && r.query(name) != "" {
			*t, err = time.Parse(time.RFC3339, r.query(name))
		}
	}
	if err != nil || limit < 1 {
		return nil, store.Errorf(store.KindInvalid, "search audit history", "limit must be a positive number, and since and until must be RFC 3339 times")
	}
	return h.Search(r.by, r.query("account"), f, r.query("next"), min(limit, maxRecords))
}
