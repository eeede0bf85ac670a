package s3xml

import (
	"bytes"
	"encoding/xml"
	"reflect"
	"strings"

	"github.com/cairn-storage/cairn/objectapi/s3err"
)

// Unmarshal reads a document with that root element into a struct that has the tags of
// encoding/xml. It is bounded as [Parse] is, and strict: it refuses an element, an attribute or text
// that the struct has no field for, a second element where it has room for one, and an empty number.
// A list has at most 10,000 elements, or as many as its field's tag `max` says.
// The error is MalformedXML, and names what was refused.
func Unmarshal(doc []byte, root string, v any) error {
	if _, err := parseAs(doc, root, reflect.TypeOf(v)); err != nil {
		return err
	}
	if err := xml.Unmarshal(doc, v); err != nil {
		return malformed(err)
	}
	return nil
}

// ParseAs returns the tree of a document whose structure [Unmarshal] would accept for a T. It is for
// documents that are long or have keys in them, and leaves values to the caller.
func ParseAs[T any](doc []byte, root string) (*Node, error) {
	return parseAs(doc, root, reflect.TypeFor[T]())
}

func parseAs(doc []byte, root string, t reflect.Type) (*Node, error) {
	s := shapeOf(t)
	n, err := parse(doc, &shape{children: map[string]*shape{root: s}})
	if err != nil {
		return nil, malformed(err)
	}
	if err := s.check(n); err != nil {
		return nil, malformed(err)
	}
	return n, nil
}

func malformed(why error) error {
	return s3err.Errorf(s3err.MalformedXML, "The XML is not valid: %.300s.", strings.TrimPrefix(why.Error(), "xml: "))
}

// Marshal writes a struct that has the tags of encoding/xml as an element in S3's namespace,
// without a declaration before it.
func Marshal(root string, v any) ([]byte, error) {
	var b bytes.Buffer
	err := xml.NewEncoder(&b).EncodeElement(v, xml.StartElement{Name: xml.Name{Space: Namespace, Local: root}})
	return b.Bytes(), err
}
