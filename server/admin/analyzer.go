package admin

import (
	"net/http"

	"github.com/cairn-storage/cairn/account/iam/analyzer"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/store"
)

// ServeAnalyzer lets the API analyze and explain access. That needs all services started.
func (s *Server) ServeAnalyzer(a *analyzer.Analyzer) { s.analyzer.Store(a) }

// ofAnalyzer makes a handler of what needs the analyzer.
func (s *Server) ofAnalyzer(f func(*http.Request, *analyzer.Analyzer) (any, error)) http.HandlerFunc {
	return answer(func(r *http.Request) (any, error) {
		if a := s.analyzer.Load(); a != nil {
			return f(r, a)
		}
		return nil, &store.Error{Op: "analyze access", Kind: store.KindUnavailable, Hint: "the node's services have not started yet; try again"}
	})
}

func findings(r *http.Request, a *analyzer.Analyzer) (any, error) {
	report, err := a.Analyze(r.Context(), r.URL.Query().Get("account"), r.URL.Query().Get("arn"))
	c := recordingOf(r).check
	if err != nil || c.who == nil {
		return report, err
	}
	return report, c.hideDetails(report.Findings)
}

func explain(r *http.Request, a *analyzer.Analyzer) (any, error) {
	var q analyzer.Query
	if err := readBody(r, &q); err != nil {
		return nil, err
	}
	c := recordingOf(r).check
	if c.who == nil {
		return a.Explain(r.Context(), q, clustertime.Now())
	}
	x, err := a.ExplainTo(r.Context(), analyzer.Asker{Who: c.who, Origin: c.origin, Access: c.AdminAccess}, q)
	if err != nil {
		return nil, err
	}
	return x, c.hideResourcePolicy(x, q.Resource)
}
