package ec2

import (
	"bytes"
	"encoding/xml"
	"net/http"
	"strings"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const namespace = "http://ec2.amazonaws.com/doc/2016-11-15/"

var contentType = map[string]string{"Content-Type": "text/xml;charset=UTF-8"}

// result is what an action answers: a struct that begins with a head.
type result interface{ setID(string) }

// head is what all answers begin with.
type head struct {
	RequestID string `xml:"requestId"`
}

func (h *head) setID(id string) { h.RequestID = id }

// done answers what only happens.
type done struct {
	head
	Return bool `xml:"return"`
}

func document(r *access.Request, action string, x result) *access.Reply {
	x.setID(r.ID)
	return &access.Reply{Operation: action, Status: http.StatusOK, Header: contentType, Body: encode(action+"Response", namespace, x)}
}

// encode writes v as the element name.
func encode(name, space string, v any) []byte {
	var b bytes.Buffer
	b.WriteString(xml.Header)
	start := xml.StartElement{Name: xml.Name{Local: name}}
	if space != "" {
		start.Attr = []xml.Attr{{Name: xml.Name{Local: "xmlns"}, Value: space}}
	}
	if err := xml.NewEncoder(&b).EncodeElement(v, start); err != nil {
		panic("ec2: " + err.Error()) // only for a type that no XML can be made of
	}
	return b.Bytes()
}

// set is a list as EC2 writes it: an empty one is an empty element.
type set[T any] struct {
	Items []T `xml:"item"`
}

func (s *set[T]) add(x T) { s.Items = append(s.Items, x) }

// stamp is a time as EC2 writes it; nil, and so left out, for none.
func stamp(t store.Time) *string {
	if t == 0 {
		return nil
	}
	s := t.Std().Format("2006-01-02T15:04:05.000Z")
	return &s
}

// tag is a tag on the wire.
type tag struct {
	Key   string `xml:"key"`
	Value string `xml:"value"`
}

func tagSet(tags []machine.Tag) (s set[tag]) {
	for _, t := range tags {
		s.add(tag(t))
	}
	return s
}

// tags reads the tags for a new resource of a type.
func (p *params) tags(resource string) (tags []machine.Tag) {
	p.each("TagSpecification", func(p *params) {
		if t := p.need("ResourceType"); t != resource {
			p.fail("InvalidParameterValue", "'%s' is not a valid taggable resource type for this operation.", t)
		}
		tags = append(tags, p.tagList()...)
	})
	return tags
}

func (p *params) tagList() (tags []machine.Tag) {
	p.each("Tag", func(p *params) {
		t := machine.Tag{Key: p.str("Key"), Value: p.str("Value")}
		if strings.HasPrefix(t.Key, "aws:") {
			p.fail("InvalidParameterValue", "Tag keys starting with 'aws:' are reserved for internal use")
		}
		tags = append(tags, t)
	})
	return tags
}
