package iamapi

import (
	"cmp"
	"iter"
	"strings"
)

const defaultItems = 100

// paging asks for a page of a list. A marker is the key of the last item of the page before, so
// what is added or removed between two pages neither repeats nor hides another.
type paging struct {
	Marker   string `valid:"max=1024" pattern:"[ -~]+"`
	MaxItems *int   `valid:"min=1,max=1000"`
}

func (in paging) limit() int {
	if in.MaxItems == nil {
		return defaultItems
	}
	return *in.MaxItems
}

// paged says whether a list goes on.
type paged struct {
	IsTruncated bool
	Marker      string
}

// page returns the views of the items that are asked for. Items come in the order of their keys.
func page[T, V any](in paging, items iter.Seq[T], key func(T) string, view func(T) V) (views []V, end paged) {
	last := ""
	for item := range items {
		if key(item) <= in.Marker {
			continue
		}
		if len(views) == in.limit() {
			return views, paged{true, last}
		}
		views, last = append(views, view(item)), key(item)
	}
	return views, paged{}
}

func itself[T any](v T) T { return v }

// listing asks for a page of the entities under a path.
type listing struct {
	PathPrefix string `valid:"max=512" pattern:"/[!-~]*"`
	paging
}

func (in *listing) has(e *entity) bool { return strings.HasPrefix(e.Path, in.PathPrefix) }

// list answers a listing of a kind.
func list[V any](c *call, k *kind, in *listing, view func(*entity) V) ([]V, paged, error) {
	if err := c.authorize(c.arn(k, cmp.Or(in.PathPrefix, "/")), nil); err != nil {
		return nil, paged{}, err
	}
	views, end := page(in.paging, where(c.after(in.Marker, k), in.has), (*entity).key, view)
	return views, end, nil
}

// subjectPage asks for a page of what an entity has.
type subjectPage struct {
	subject
	paging
}
