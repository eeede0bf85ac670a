package s3xml

import (
	"cmp"
	"encoding"
	"encoding/xml"
	"fmt"
	"reflect"
	"slices"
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
	scalar // a number, a truth value or a time, which encoding/xml would take for zero if it were empty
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
	switch text := strings.Trim(n.Text, space); {
	case s.content == elements && text != "":
		return fmt.Errorf("<%s> can contain only elements, not the text %.40q", n.Name, text)
	case s.content == scalar && text == "":
		return fmt.Errorf("<%s> needs a value", n.Name)
	}
	return nil
}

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
