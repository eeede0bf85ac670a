package s3xml

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/s3err"
)

type sample struct {
	Since  int `xml:"since,attr"`
	Filter *struct{ Prefix string }
	Days   *int
	On     bool
	Date   *time.Time
	Fields []string `xml:"Fields>member"`
	Kind   string   `xml:"Who>Kind"`
	Name   string   `xml:"Who>Name"`
}

func TestUnmarshalAcceptsDeclarations(t *testing.T) {
	var got sample
	require.NoError(t, Unmarshal([]byte(`<R xmlns="n" since = '3'>
		<Filter><!-- c --> <s3:Prefix xmlns:s3="n"> a </s3:Prefix></Filter><Days> 2 </Days>
		<Fields><member>x</member><member/></Fields>
		<Who xmlns:i="n" i:type="a'b"><Kind>k</Kind><Name>n</Name></Who></R>`), "R", &got))
	require.Equal(t, sample{Since: 3, Filter: &struct{ Prefix string }{" a "}, Days: new(2), Fields: []string{"x", ""}, Kind: "k", Name: "n"}, got)
}

func TestRefusalsNameWhatHasNoPlace(t *testing.T) {
	for elements, name := range map[string]string{
		`<Filter>tmp/</Filter>`:                                 "tmp/",
		`<Filter><![CDATA[tmp/]]></Filter>`:                     "tmp/",
		`<Filter><Prefix/>tmp/</Filter>`:                        "tmp/",
		`<Filter Prefix="tmp/"/>`:                               "Prefix",
		`<Filter tmp/>`:                                         "tmp",
		`<Filter><Prefix value='tmp/'/></Filter>`:               "value",
		`<Filter><prefix>tmp/</prefix></Filter>`:                "<prefix>",
		`<Filter><:Prefix>tmp/</:Prefix></Filter>`:              ":Prefix",
		`<Filter><Prefix><Value>tmp/</Value></Prefix></Filter>`: "<Value>",
		`<Filter><Prefix>a</Prefix><Prefix/></Filter>`:          "one <Prefix>",
		`<since>1</since>`:                                      "<since>",
		`<Days/>`:                                               "<Days>",
		`<Days>1d</Days>`:                                       "<Days>",
		`<On></On>`:                                             "<On>",
		`<Date> </Date>`:                                        "<Date>",
		`<Fields>Key</Fields>`:                                  "Key",
		`<Fields><Member>Key</Member></Fields>`:                 "<Member>",
		`<Fields/><Fields/>`:                                    "one <Fields>",
		`<Who><Kind>a</Kind><Kind>b</Kind></Who>`:               "one <Kind>",
	} {
		doc := []byte("<R>" + elements + "</R>")
		_, treeErr := ParseAs[sample](doc, "R")
		for _, err := range []error{treeErr, Unmarshal(doc, "R", &sample{})} {
			var e *s3err.Error
			require.ErrorAs(t, err, &e, elements)
			require.Equal(t, s3err.MalformedXML, e.Code)
			require.Contains(t, e.Message, name)
		}
	}
}
