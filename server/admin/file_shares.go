package admin

import (
	"net/http"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/share"
)

func (h fileHandler) listShares(_ *http.Request, f *catalog.Filesystem) (any, error) {
	all, err := share.List(f)
	return viewsOf(all, func(x *share.Share) client.Share { return client.Share(*x) }), err
}

func (h fileHandler) createShare(r *http.Request, f *catalog.Filesystem, q client.CreateShareRequest) (any, error) {
	spec := share.Spec{Name: q.Name, MaxBytes: q.MaxBytes, Origin: q.Origin}
	if q.From != nil {
		from, err := h.files.findInScope(r, q.From.Filesystem)
		if err != nil {
			return nil, err
		}
		spec.From = from
		spec.Snapshot, spec.Path = q.From.Snapshot, q.From.Path
	}
	x, err := h.files.Shares.Create(r.Context(), f, spec)
	return client.Share(x), err
}

func (h fileHandler) deleteShare(r *http.Request, f *catalog.Filesystem) (any, error) {
	if r.URL.Query().Get("if_unused") == "true" {
		if err := h.files.Shares.CheckUnused(r.Context(), f, r.PathValue("share")); err != nil {
			return nil, err
		}
	}
	return OK{true}, h.files.Shares.Delete(r.Context(), f, r.PathValue("share"))
}
