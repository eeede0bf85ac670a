package s3xml

import (
	"cmp"
	"encoding"
	"encoding/xml"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// shape is what an element may contain, as the tags of encoding/xml declare it.
type shape struct {
	content  content
	most     int // how often it may occur in its parent
	attrs    []string
	children map[string]*shape
}

// maxRepeats bounds a list whose field has no tag `max`. An upload has that many parts.
const maxRepeats = 10_000

type content uint8

const (
	elements content = iota // and white space between them
	anyText
	integer // encoding/xml would take an empty one for zero
	boolean
	scalar // any other value, such as a time
	opaque // the type reads the element itself
)

func shapeOf(t reflect.Type) *shape {
	s := &shape{most: 1}
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		if t.Kind() == reflect.Slice {
			s.most = maxRepeats
		}
		t = t.Elem()
	}
	switch p := reflect.PointerTo(t); {
	case p.Implements(reflect.TypeFor[xml.Unmarshaler]()):
		s.content = opaque
	case t.Kind() == reflect.String:
		s.content = anyText
	case t.Kind() == reflect.Bool:
		s.content = boolean
	case reflect.Zero(t).CanInt():
		s.content = integer
	case t.Kind() != reflect.Struct, p.Implements(reflect.TypeFor[encoding.TextUnmarshaler]()):
		s.content = scalar
	default:
		for _, f := range reflect.VisibleFields(t) {
			s.addField(f)
		}
	}
	return s
}

func (s *shape) addField(f reflect.StructField) {
	path, options, _ := strings.Cut(f.Tag.Get("xml"), ",")
	path = cmp.Or(path, f.Name)
	switch {
	case !f.IsExported(), f.Anonymous, path == "-":
	case slices.Contains(strings.Split(options, ","), "attr"):
		s.attrs = append(s.attrs, path)
	default:
		child := shapeOf(f.Type)
		most, _ := strconv.Atoi(f.Tag.Get("max")) // 0 without the tag
		child.most = cmp.Or(most, child.most)
		s.add(path, child)
	}
}

// add adds an element by its path, such as "a>b".
func (s *shape) add(path string, leaf *shape) {
	if s.children == nil {
		s.children = map[string]*shape{}
	}
	name, rest, nested := strings.Cut(path, ">")
	if !nested {
		s.children[name] = leaf
		return
	}
	if s.children[name] == nil {
		s.children[name] = &shape{most: 1}
	}
	s.children[name].add(rest, leaf)
}

// only returns the name of the shape's only child.
func (s *shape) only() string { return slices.Collect(maps.Keys(s.children))[0] }

// check returns an error that names the first attribute or text in n for which the shape has no place.
// The parser has checked the elements.
func (s *shape) check(n *Node) error {
	if s.content == opaque {
		return nil
	}
	for _, name := range n.Attrs {
		if !isDeclaration(name) && !slices.Contains(s.attrs, name) {
			return fmt.Errorf("<%s> cannot have the attribute %.40q", n.Name, name)
		}
	}
	if err := s.checkChildren(n); err != nil {
		return err
	}
	text := strings.Trim(n.Text, space)
	if want := s.content.lacks(text); want != "" {
		return fmt.Errorf("<%s> must contain %s, not the text %.40q", n.Name, want, text)
	}
	return nil
}

// lacks returns what an element must contain in place of text; "" if the text will do.
func (c content) lacks(text string) string {
	switch {
	case c == elements && text != "":
		return "only elements"
	case c == integer && fails(strconv.ParseInt(text, 10, 64)):
		return "a whole number"
	case c == boolean && fails(strconv.ParseBool(text)):
		return "true or false"
	case c == scalar && text == "":
		return "a value"
	}
	return ""
}

func fails[T any](_ T, err error) bool { return err != nil }

func (s *shape) checkChildren(n *Node) error {
	for _, c := range n.Children {
		if err := s.children[c.Name].check(c); err != nil {
			return err
		}
	}
	return nil
}

// isDeclaration reports whether an attribute only names a namespace, a schema or a type. The
// prefix of xsi:type is the client's choice.
func isDeclaration(attr string) bool {
	prefix, local, _ := strings.Cut(attr, ":")
	return prefix == "xmlns" || local == "type" || local == "schemaLocation"
}
