package s3xml

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"reflect"
	"strings"

	"github.com/cairn-storage/cairn/objectapi/s3err"
)

// Unmarshal reads a document with that root element into a struct that has the tags of
// encoding/xml. It is bounded as [Parse] is, and strict: an element that the struct has no field
// for is refused, and so is a second one where it has room for one. The error is MalformedXML.
func Unmarshal(doc []byte, root string, v any) error {
	n, err := Parse(doc)
	if err == nil && n.Name != root {
		err = fmt.Errorf("xml: the root is <%s>, not <%s>", n.Name, root)
	}
	if err == nil {
		err = fits(n, reflect.TypeOf(v))
	}
	if err == nil {
		err = xml.Unmarshal(doc, v)
	}
	if err != nil {
		return s3err.New(s3err.MalformedXML).Because(err)
	}
	return nil
}

// Marshal writes a struct that has the tags of encoding/xml as an element in S3's namespace,
// without a declaration before it.
func Marshal(root string, v any) ([]byte, error) {
	var b bytes.Buffer
	err := xml.NewEncoder(&b).EncodeElement(v, xml.StartElement{Name: xml.Name{Space: Namespace, Local: root}})
	return b.Bytes(), err
}

// fits checks the children of n against the fields of t.
func fits(n *Node, t reflect.Type) error {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	if reflect.PointerTo(t).Implements(reflect.TypeFor[xml.Unmarshaler]()) {
		return nil
	}
	seen := map[string]bool{}
	for _, c := range n.Children {
		field, nested := fieldOf(t, c.Name)
		switch {
		case field == nil:
			return fmt.Errorf("xml: <%s> has no <%s>", n.Name, c.Name)
		case seen[c.Name] && field.Kind() != reflect.Slice:
			return fmt.Errorf("xml: <%s> has one <%s>", n.Name, c.Name)
		}
		seen[c.Name] = true
		if nested {
			continue
		}
		if err := fits(c, field); err != nil {
			return err
		}
	}
	return nil
}

// fieldOf returns the type of the field for an element, nil if there is none. nested tells that
// the field is for something inside it, as with the tag "a>b".
func fieldOf(t reflect.Type, element string) (field reflect.Type, nested bool) {
	if t.Kind() != reflect.Struct {
		return nil, false
	}
	for _, f := range reflect.VisibleFields(t) {
		name, _, _ := strings.Cut(f.Tag.Get("xml"), ",")
		if name == "" {
			name = f.Name
		}
		if name, _, nested = strings.Cut(name, ">"); name == element && f.IsExported() && !f.Anonymous {
			return f.Type, nested
		}
	}
	return nil, false
}
