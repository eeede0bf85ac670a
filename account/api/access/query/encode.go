package query

import (
	"bytes"
	"encoding"
	"encoding/base64"
	"encoding/xml"
	"fmt"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/api/access"
)

var contentType = map[string]string{"Content-Type": "text/xml"}

// response is the document of a request that succeeded.
func (a *API) response(r *access.Request) []byte {
	var d document
	d.root(r.Operation+"Response", a.Namespace, func() {
		// Some clients insist on the element even where it has nothing in it.
		d.within(r.Operation+"Result", func() { d.content(reflect.ValueOf(r.Output)) })
		d.element("ResponseMetadata", reflect.ValueOf(struct{ RequestId string }{r.ID}))
	})
	return d.Bytes()
}

// document is XML while it is written.
type document struct{ bytes.Buffer }

func (d *document) root(name, namespace string, content func()) {
	d.WriteString("<" + name + ` xmlns="` + namespace + `">`)
	content()
	d.WriteString("</" + name + ">\n")
}

func (d *document) within(name string, content func()) {
	d.WriteString("<" + name + ">")
	content()
	d.WriteString("</" + name + ">")
}

func (d *document) element(name string, v reflect.Value) { d.within(name, func() { d.content(v) }) }

func (d *document) content(v reflect.Value) {
	if s, ok := scalar(v); ok {
		_ = xml.EscapeText(d, []byte(s)) // a buffer takes all
		return
	}
	switch v = reflect.Indirect(v); v.Kind() {
	case reflect.Slice:
		for _, member := range v.Seq2() {
			d.element("member", member)
		}
	case reflect.Map:
		for _, key := range sortedKeys(v) {
			d.within("entry", func() {
				d.element("key", key)
				d.element("value", v.MapIndex(key))
			})
		}
	case reflect.Struct:
		for f, member := range fields(v) {
			if !f.leftOut(member) {
				d.element(f.name, member)
			}
		}
	}
}

func (f field) leftOut(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Slice:
		return v.Len() == 0 && (f.omitEmpty || isBytes(v))
	case reflect.Pointer, reflect.Map, reflect.String:
		return v.IsZero()
	case reflect.Struct:
		_, isText := scalar(v)
		return v.IsZero() && (f.omitEmpty || isText)
	}
	return f.omitEmpty && v.IsZero()
}

func sortedKeys(v reflect.Value) []reflect.Value {
	return slices.SortedFunc(v.Seq(), func(a, b reflect.Value) int { return strings.Compare(a.String(), b.String()) })
}

// scalar returns the text of a value that has no parts.
func scalar(v reflect.Value) (text string, ok bool) {
	if v = reflect.Indirect(v); !v.IsValid() {
		return "", true
	}
	switch x := v.Interface().(type) {
	case time.Time:
		return x.UTC().Format("2006-01-02T15:04:05.999Z"), true
	case encoding.TextMarshaler:
		b, _ := x.MarshalText() // an answer's own values can be written
		return string(b), true
	}
	switch {
	case isBytes(v):
		return base64.StdEncoding.EncodeToString(v.Bytes()), true
	case v.Kind() == reflect.Struct, v.Kind() == reflect.Slice, v.Kind() == reflect.Map:
		return "", false
	case v.Kind() == reflect.String:
		return v.String(), true
	case v.CanInt():
		return strconv.FormatInt(v.Int(), 10), true
	}
	return fmt.Sprint(v), true
}

// Form returns the form that a client sends to call an operation with an input.
func Form(action string, in any) url.Values {
	form := url.Values{"Action": {action}}
	addTo(form, "", reflect.ValueOf(in))
	return form
}

// addTo adds a value, whose name is prefix without the last dot.
func addTo(form url.Values, prefix string, v reflect.Value) {
	if s, ok := scalar(v); ok {
		form.Set(strings.TrimSuffix(prefix, "."), s)
		return
	}
	switch v = reflect.Indirect(v); v.Kind() {
	case reflect.Slice:
		for i := range v.Len() {
			addTo(form, prefix+"member."+strconv.Itoa(i+1)+".", v.Index(i))
		}
	case reflect.Map:
		for i, key := range sortedKeys(v) {
			entry := prefix + "entry." + strconv.Itoa(i+1)
			addTo(form, entry+".key.", key)
			addTo(form, entry+".value.", v.MapIndex(key))
		}
	default:
		for f, member := range fields(v) {
			if !member.IsZero() {
				addTo(form, prefix+f.name+".", member)
			}
		}
	}
}
