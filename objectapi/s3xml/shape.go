package s3xml

import (
	"cmp"
	"encoding"
	"encoding/xml"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// shape is what an element may contain, as the tags of encoding/xml declare it.
type shape struct {
	content  content
	repeats  bool
	attrs    []string
	children map[string]*shape
}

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
	s := &shape{}
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		s.repeats = s.repeats || t.Kind() == reflect.Slice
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
		s.add(path, shapeOf(f.Type))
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
		s.children[name] = &shape{}
	}
	s.children[name].add(rest, leaf)
}

// check returns an error that names the first part of n for which the shape has no place.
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
		child := s.children[c.Name]
		switch {
		case child == nil:
			return fmt.Errorf("<%s> cannot contain <%s>", n.Name, c.Name)
		case !child.repeats && n.Child(c.Name) != c:
			return fmt.Errorf("<%s> can contain only one <%s>", n.Name, c.Name)
		}
		if err := child.check(c); err != nil {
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
