package parquet

import (
	"github.com/parquet-go/parquet-go/format"

	"github.com/cairn-storage/cairn/objectapi/s3select/value"
)

// Records are assembled as in "Dremel: Interactive Analysis of Web-Scale
// Datasets" (Melnik et al., 2010), by descent: the levels of a node's first leaf
// tell whether the node is there and whether it repeats.

// field returns the value of n in a parent that is there.
func (r *reader) field(n *node) (value.Value, error) {
	first := n.leaves[0].column
	if err := first.need(); err != nil {
		return nil, err
	}
	if first.def < n.def {
		if n.listed {
			return value.List{}, r.skip(n)
		}
		return nil, r.skip(n)
	}
	if n.repetition != format.Repeated {
		return r.present(n)
	}
	var list value.List
	for more := true; more; more = first.loaded && first.rep == n.rep {
		v, err := r.present(n)
		if err != nil {
			return nil, err
		}
		list = append(list, v)
		if err := first.peek(); err != nil {
			return nil, err
		}
	}
	if !n.listed {
		return list[len(list)-1], nil // as at AWS
	}
	return list, nil
}

// skip passes the one entry that each leaf has for a node that is not there.
func (r *reader) skip(n *node) error {
	for _, leaf := range n.leaves {
		if err := leaf.column.need(); err != nil {
			return err
		}
		if leaf.column.def >= n.def {
			return errLevels
		}
		leaf.column.loaded = false
	}
	return r.weigh(len(n.leaves))
}

// present returns one occurrence of n, which is there.
func (r *reader) present(n *node) (value.Value, error) {
	switch n.shape {
	case asLeaf:
		return r.leaf(n)
	case asOnly:
		return r.field(n.children[0])
	case asEntries:
		return r.entries(n.children[0])
	}
	o := &value.Object{Names: n.names, Values: make([]value.Value, len(n.children))}
	for i, child := range n.children {
		err := r.weigh(len(child.name) + len(`"":,`))
		if err == nil {
			o.Values[i], err = r.field(child)
		}
		if err != nil {
			return nil, err
		}
	}
	return o, nil
}

func (r *reader) leaf(n *node) (value.Value, error) {
	b, err := n.column.take()
	if err == nil {
		err = r.weigh(len(b) + 2)
	}
	if err != nil {
		return nil, err
	}
	if v := n.convert(b); v != nil {
		return v, nil
	}
	return nil, corrupt("a decimal is out of range")
}

// entries returns a map as an object.
func (r *reader) entries(body *node) (value.Value, error) {
	list, err := r.field(body)
	if err != nil {
		return nil, err
	}
	o := &value.Object{}
	for _, entry := range list.(value.List) {
		pair := append(entry.(*value.Object).Values, nil) // a map may have keys only
		key, err := value.ToString(pair[0])
		if err != nil {
			return nil, corrupt("the keys of a map are nested")
		}
		o.Names, o.Values = append(o.Names, key), append(o.Values, pair[1])
	}
	return o, nil
}

// weigh adds to the size of the record, which is about that of its JSON.
func (r *reader) weigh(n int) error {
	if r.weight += n; r.weight > value.MaxRecord {
		return value.ErrTooLarge
	}
	return nil
}
