// Package requestmetrics counts the requests to a bucket by the filters that its owner has
// configured, for CloudWatch ([Counter.Take]) and for Prometheus.
//
// Counts are those of one gateway since it started, in memory. A filter gets its series with the
// first request that it matches, and loses them at the first scrape or Take after it is deleted. Users
// configure filters and the operator pays for the series, so a gateway keeps those of at most
// 2,000 filters, and counts the requests that found no room. The package starts no goroutine.
//
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/metrics-configurations.html
package requestmetrics

import (
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// Root is the root element of a document.
const Root = "MetricsConfiguration"

// Configs are those of a bucket.
var Configs = bucket.Named[Config]{Field: bucket.FieldMetrics, Parse: parse}

// Config names the requests that its filter matches; without one, all.
type Config struct {
	ID     string `xml:"Id"`
	Filter *Filter
}

// Filter has one of its parts.
type Filter struct {
	Terms
	And *Terms
}

// Terms match a request for an object that meets them all.
type Terms struct {
	Prefix      *string
	Tags        []Tag   `xml:"Tag"`
	AccessPoint *string `xml:"AccessPointArn"`
}

// Tag is one that an object must have.
type Tag struct{ Key, Value string }

func parse(doc []byte) (*Config, error) {
	c := new(Config)
	if err := s3xml.Unmarshal(doc, Root, c); err != nil || c.Filter == nil {
		return c, err
	}
	t := c.terms()
	switch and := c.Filter.And; {
	case t.AccessPoint != nil:
		return nil, s3err.Msg(s3err.NotImplemented, "Cairn does not support filtering by access point.")
	case and == nil && t.count() > 1, and != nil && (and.count() == 0 || c.Filter.count() > 0):
		return nil, s3err.Msg(s3err.MalformedXML, "A filter must be a Prefix, a Tag, or an And that combines them.")
	case len(t.Tags) > machine.MaxTags, slices.ContainsFunc(t.Tags, func(t Tag) bool { return t.Key == "" }):
		return nil, s3err.Msg(s3err.InvalidTag, "A filter can have at most 10 tags, each with a key.")
	}
	return c, nil
}

func (t *Terms) count() int {
	if t.Prefix != nil {
		return len(t.Tags) + 1
	}
	return len(t.Tags)
}

func (c *Config) terms() *Terms {
	switch {
	case c.Filter == nil:
		return &Terms{}
	case c.Filter.And != nil:
		return c.Filter.And
	}
	return &c.Filter.Terms
}

func (c *Config) matches(r *Request) bool {
	t := c.terms()
	if t.Prefix != nil && !strings.HasPrefix(r.Key, *t.Prefix) {
		return false
	}
	for _, want := range t.Tags {
		if !slices.Contains(r.Tags, machine.Pair{Name: want.Key, Value: want.Value}) {
			return false
		}
	}
	return true
}
