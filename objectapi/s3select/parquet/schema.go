package parquet

import (
	"slices"

	"github.com/parquet-go/parquet-go/deprecated"
	"github.com/parquet-go/parquet-go/format"

	"github.com/cairn-storage/cairn/objectapi/s3select/value"
)

// shape says what a node's value is made of.
type shape uint8

const (
	asLeaf    shape = iota
	asObject        // its children by name
	asOnly          // its one child's value: the wrappers of a list
	asEntries       // its one child is a list of keys and values: a map
)

// node is a field of the schema.
type node struct {
	name       string
	repetition format.FieldRepetitionType
	def, rep   int // its levels of definition and repetition
	shape      shape
	listed     bool // it is repeated as the body of a LIST or a MAP

	children []*node
	names    []string // of the children
	leaves   []*node  // below it, or itself

	// Of a leaf.
	index   int // among the file's columns
	kind    format.Type
	width   int // bytes of a value; 0 if they vary
	convert converter
	column  *column // in the current row group
}

// schemaParser makes a tree of the schema, which the footer lists depth first.
type schemaParser struct {
	rest    []format.SchemaElement
	columns int
}

// parseSchema returns the root, with only the children that are used, and the
// number of columns in the file.
func parseSchema(elements []format.SchemaElement, uses func(string) bool) (root *node, columns int, err error) {
	if len(elements) == 0 {
		return nil, 0, corrupt("it has no schema")
	}
	p := schemaParser{rest: elements[1:]}
	root = &node{shape: asObject}
	for range elements[0].NumChildren.V {
		child, err := p.node(root, 1)
		if err != nil {
			return nil, 0, err
		}
		if uses(child.name) {
			root.adopt(child)
		}
	}
	return root, p.columns, nil
}

func (n *node) adopt(child *node) {
	n.children = append(n.children, child)
	n.names = append(n.names, child.name)
	n.leaves = append(n.leaves, child.leaves...)
}

func (p *schemaParser) node(parent *node, depth int) (*node, error) {
	if len(p.rest) == 0 || depth > value.MaxDepth {
		return nil, corrupt("its schema is cut short or too deep")
	}
	e := &p.rest[0]
	p.rest = p.rest[1:]
	n := &node{name: e.Name, repetition: e.RepetitionType.V, def: parent.def, rep: parent.rep}
	if n.repetition != format.Required {
		n.def++
	}
	if n.repetition == format.Repeated {
		n.rep++
	}
	if e.NumChildren.V <= 0 {
		n.index, n.leaves = p.columns, []*node{n}
		p.columns++
		return n, n.setType(e)
	}
	for range e.NumChildren.V {
		child, err := p.node(n, depth+1)
		if err != nil {
			return nil, err
		}
		n.adopt(child)
	}
	n.setShape(e)
	return n, nil
}

// setShape recognizes lists and maps, also in the forms of old writers.
// Source: https://parquet.apache.org/docs/file-format/types/logicaltypes/#nested-types
func (n *node) setShape(e *format.SchemaElement) {
	n.shape = asObject
	body := n.children[0]
	if len(n.children) > 1 || body.repetition != format.Repeated {
		return
	}
	_, isList := e.LogicalType.Value.(*format.ListType)
	_, isMap := e.LogicalType.Value.(*format.MapType)
	switch {
	case isList || converted(e, deprecated.List):
		n.shape, body.listed = asOnly, true
		if len(body.children) == 1 && body.children[0].repetition != format.Repeated &&
			body.name != "array" && body.name != n.name+"_tuple" {
			body.shape = asOnly
		}
	case (isMap || converted(e, deprecated.Map, deprecated.MapKeyValue)) && body.shape == asObject:
		n.shape, body.listed = asEntries, true
	}
}

// converted reports whether e has one of these annotations of the older kind.
func converted(e *format.SchemaElement, types ...deprecated.ConvertedType) bool {
	return e.ConvertedType.Valid && slices.Contains(types, e.ConvertedType.V)
}
