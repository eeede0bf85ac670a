package notify

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// rule returns a QueueConfiguration; filter has names and values in turn.
func rule(id, event string, filter ...string) string {
	rules := ""
	for i := 0; i < len(filter); i += 2 {
		rules += fmt.Sprintf("<FilterRule><Name>%s</Name><Value>%s</Value></FilterRule>", filter[i], filter[i+1])
	}
	return fmt.Sprintf("<QueueConfiguration><Id>%s</Id><Queue>arn:aws:sqs:::q</Queue><Event>s3:%s</Event><Filter><S3Key>%s</S3Key></Filter></QueueConfiguration>", id, event, rules)
}

const created = "ObjectCreated:*"

// The overlaps are the examples of "Configuring event notifications using object key name
// filtering" in AWS's S3 User Guide.
func TestWrongConfigurationsAreRefused(t *testing.T) {
	one := rule("1", created)
	for _, c := range [][2]string{
		{"ambiguously", one + rule("2", created, "prefix", "images")},
		{"ambiguously", rule("1", created, "suffix", "jpg") + rule("2", "ObjectCreated:Put", "suffix", ".jpg")},
		{"ambiguously", rule("1", created, "prefix", "images", "suffix", "jpg") + rule("2", "ObjectCreated:Put", "suffix", "jpg")},
		{"Same ID", one + rule("1", "ObjectRemoved:*")},
		{"at most 255", rule(strings.Repeat("x", 256), created)},
		{"at most 100", strings.Repeat(one, 101)},
		{"not supported", rule("1", "ObjectCreated:Nonsense")},
		{"not supported", rule("1", "*")},
		{"not supported", rule("1", "LifecycleTransition:*")},
		{"either prefix or suffix", rule("1", created, "infix", "x")},
		{"more than one prefix", rule("1", created, "prefix", "x", "Prefix", "y")},
		{"cannot exceed", rule("1", created, "prefix", strings.Repeat("x", 1025))},
		{"could not be parsed", strings.Replace(one, "sqs", "sns", 1)},
		{"could not be parsed", strings.Replace(one, ":::q", ":::function:q", 1)},
		{"could not be parsed", strings.Replace(one, "arn:aws:sqs:::q", "http://example.com", 1)},
		{"MalformedXML", strings.ReplaceAll(one, "QueueConfiguration", "TopicConfiguration")},
		{"MalformedXML", "<QueueConfiguration><Queue>arn:aws:sqs:::q</Queue></QueueConfiguration>"},
		{"MalformedXML", "<Other/>"},
	} {
		_, err := Parse(document(c[1]))
		require.ErrorContains(t, err, c[0], c[1])
	}
}

func TestRulesMatch(t *testing.T) {
	c, err := Parse(document(rule("jpg", created, "prefix", "images/", "suffix", ".jpg") + rule("png", "ObjectCreated:Put", "prefix", "images/", "suffix", ".png") +
		rule("encoded", created, "Prefix", "year%3D1+2/") + rule("bare", created, "prefix", "100%/") + rule("gone", "ObjectRemoved:*") + rule("moved", "LifecycleTransition")))
	require.NoError(t, err)
	for _, x := range [][3]string{
		{"ObjectCreated:Copy", "images/a.jpg", "jpg"},
		{"ObjectCreated:Put", "images/a.png", "png"},
		{"ObjectCreated:Copy", "images/a.png", ""},
		{"ObjectCreated:Put", "a.jpg", ""},
		{"ObjectCreated:Put", "year=1 2/a", "encoded"},
		{"ObjectCreated:Put", "100%/a", "bare"},
		{"ObjectRemoved:DeleteMarkerCreated", "k", "gone"},
		{"LifecycleExpiration:Delete", "k", ""},
		{"LifecycleTransition", "k", "moved"},
	} {
		id := ""
		if r := c.match(x[0], x[1]); r != nil {
			id = r.ID
		}
		require.Equal(t, x[2], id, x)
	}
}

// What is accepted is accepted again as it is stored, and is then the same.
func FuzzParse(f *testing.F) {
	f.Add(document(queue("a") + rule("", "ObjectRemoved:*", "suffix", "%41") + "<EventBridgeConfiguration/>"))
	f.Fuzz(func(t *testing.T, doc []byte) {
		c, err := Parse(doc)
		if err != nil {
			return
		}
		stored, err := s3xml.Marshal(Root, c)
		require.NoError(t, err)
		again, err := Parse(stored)
		require.NoError(t, err)
		require.Equal(t, c, again)
	})
}
