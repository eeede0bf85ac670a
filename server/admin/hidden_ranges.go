package admin

import (
	"net/http"
	"slices"

	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/store"
)

// listRangesInScope leaves out the ranges of accounts that the caller does not reach.
func (s *Server) listRangesInScope(r *http.Request) (any, error) {
	owner := scopeOf(r)
	if owner == control.Operator {
		return s.listRanges(r)
	}
	n, err := s.firstReady()
	if err != nil {
		return nil, err
	}
	own := map[string]bool{}
	for ns, entry := range n.Root().View().Namespaces() {
		own[namespaceName(ns, entry)] = entry.Owner == owner
	}
	all, err := s.listRanges(r)
	if err != nil && !store.Is(err, store.KindNotFound) {
		return nil, err
	}
	list, _ := all.(client.RangeList)
	list.Ranges = slices.DeleteFunc(list.Ranges, func(x client.Range) bool { return !own[x.Name] })
	if name := r.URL.Query().Get("name"); name != "" && len(list.Ranges) == 0 {
		return nil, &store.Error{Op: "find ranges", Kind: store.KindNotFound, Resource: name, Hint: "name a bucket, fs:NAME or volume:NAME of the root account"}
	}
	return list, nil
}
