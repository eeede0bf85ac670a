package tiering

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// Root is the element of a [Config].
const Root = "IntelligentTieringConfiguration"

// Setting is a bucket's configurations.
var Setting = bucket.Named[Config]{Field: bucket.FieldTiering, Parse: func(doc []byte) (*Config, error) {
	c := &Config{}
	if err := s3xml.Unmarshal(doc, Root, c); err != nil {
		return nil, err
	}
	return c, c.validate()
}}

// Config is an IntelligentTieringConfiguration: it lets the objects that it selects
// enter the archive tiers.
type Config struct {
	ID       string `xml:"Id"`
	Filter   *Filter
	Status   string
	Tierings []Tiering `xml:"Tiering"`
}

// Filter has at most one condition, or several in And.
type Filter struct {
	Conditions
	And *Conditions
}

// Conditions select the objects of which all of them hold.
type Conditions struct {
	Prefix string `xml:",omitempty"`
	Tags   []Tag  `xml:"Tag"`
}

// Tag is a tag that an object must have.
type Tag struct{ Key, Value string }

// Tiering says after how many days without access objects enter an archive tier.
type Tiering struct {
	AccessTier string
	Days       int
}

const maxDays = 730

var leastDays = map[Tier]int{Archive: 90, DeepArchive: 180}

// tier returns the archive tier that is named, or else Frequent.
func (t Tiering) tier() Tier {
	switch t.AccessTier {
	case Archive.String():
		return Archive
	case DeepArchive.String():
		return DeepArchive
	}
	return Frequent
}

// validate returns the [s3err.Error] with which S3 refuses the configuration, if it does.
func (c *Config) validate() error {
	switch f := c.Filter; {
	case c.Status != "Enabled" && c.Status != "Disabled":
		return s3err.Msg(s3err.MalformedXML, "The Status of a configuration must be Enabled or Disabled.")
	case len(c.Tierings) == 0:
		return s3err.Msg(s3err.MalformedXML, "A configuration needs a Tiering.")
	case f != nil && len(f.Tags)+min(len(f.Prefix), 1) > 1, f != nil && f.And != nil && len(f.Tags)+len(f.Prefix) > 0:
		return s3err.Msg(s3err.MalformedXML, "A Filter can have only one of Prefix, Tag and And. Use And to combine conditions.")
	case len(c.conditions().Prefix) > machine.MaxKey || len(c.conditions().Tags) > machine.MaxTags:
		return s3err.Msg(s3err.InvalidArgument, "The Filter has a longer prefix or more tags than an object can have.")
	}
	days := map[Tier]int{}
	for _, t := range c.Tierings {
		switch tier := t.tier(); {
		case tier == Frequent || days[tier] != 0:
			return s3err.Msg(s3err.MalformedXML, "An AccessTier must be ARCHIVE_ACCESS or DEEP_ARCHIVE_ACCESS, and each can appear only once.")
		case t.Days < leastDays[tier] || t.Days > maxDays:
			return s3err.Msg(s3err.InvalidArgument, fmt.Sprintf("The Days of %s must be between %d and %d.", tier, leastDays[tier], maxDays))
		}
		days[t.tier()] = t.Days
	}
	if deep, ok := days[DeepArchive]; ok && deep <= days[Archive] {
		return s3err.Msg(s3err.InvalidArgument, "The Days of DEEP_ARCHIVE_ACCESS must be more than those of ARCHIVE_ACCESS.")
	}
	return nil
}

func (c *Config) conditions() Conditions {
	switch {
	case c.Filter == nil:
		return Conditions{}
	case c.Filter.And != nil:
		return *c.Filter.And
	}
	return c.Filter.Conditions
}

func (c *Config) selects(key string, tags []machine.Pair) bool {
	want := c.conditions()
	lacks := func(t Tag) bool { return !slices.Contains(tags, machine.Pair{Name: t.Key, Value: t.Value}) }
	return c.Status == "Enabled" && strings.HasPrefix(key, want.Prefix) && !slices.ContainsFunc(want.Tags, lacks)
}
