package lifecycle

import (
	"crypto/rand"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// Root is the element of a [Config].
const Root = "LifecycleConfiguration"

// Setting is a bucket's configuration.
var Setting = bucket.Setting[Config]{Field: bucket.FieldLifecycle, Parse: parse}

// The values of x-amz-transition-default-minimum-object-size.
const (
	// AllClasses128K keeps objects below 128 KiB from all transitions. It is the default.
	AllClasses128K = "all_storage_classes_128K"
	// VariesByClass lets GLACIER and DEEP_ARCHIVE take them.
	VariesByClass = "varies_by_storage_class"
)

// Config is a bucket's LifecycleConfiguration.
type Config struct {
	Rules []Rule `xml:"Rule"`
	// MinimumSize is AllClasses128K or VariesByClass. It is stored with the rules, but on
	// the wire it is a header.
	MinimumSize string `xml:"TransitionDefaultMinimumObjectSize,omitempty"`
}

// Rule says what becomes of the objects that it selects. It has a Filter or, in
// the old form, a Prefix.
type Rule struct {
	ID     string
	Prefix *string
	Filter *Filter
	Status string

	Transitions           []Transition `xml:"Transition"`
	Expiration            *Expiration
	NoncurrentTransitions []NoncurrentTransition `xml:"NoncurrentVersionTransition"`
	NoncurrentExpiration  *NoncurrentAge         `xml:"NoncurrentVersionExpiration"`
	Abort                 *Abort                 `xml:"AbortIncompleteMultipartUpload"`
}

// Filter has at most one condition, or several in And.
type Filter struct {
	Conditions
	And *Conditions
}

// Conditions select the objects of which all of them hold. Sizes are in bytes and
// exclusive.
type Conditions struct {
	Prefix  *string
	Tags    []Tag  `xml:"Tag"`
	Greater *int64 `xml:"ObjectSizeGreaterThan"`
	Less    *int64 `xml:"ObjectSizeLessThan"`
}

// Tag is a tag that an object must have.
type Tag struct{ Key, Value string }

// Age is when a current version is due: from a Date on, or Days after it was made.
type Age struct {
	Date *time.Time
	Days *int32
}

// Transition moves current versions to another class.
type Transition struct {
	Age
	StorageClass string
}

// Expiration deletes current versions of an age, or else only the delete markers
// that have no version behind them.
type Expiration struct {
	Age
	Markers *bool `xml:"ExpiredObjectDeleteMarker"`
}

// NoncurrentAge is when a noncurrent version is due: Days after its successor was
// made, if it is not among the Keep newest noncurrent ones.
type NoncurrentAge struct {
	Days *int32 `xml:"NoncurrentDays"`
	Keep *int32 `xml:"NewerNoncurrentVersions"`
}

// NoncurrentTransition moves noncurrent versions to another class.
type NoncurrentTransition struct {
	NoncurrentAge
	StorageClass string
}

// Abort ends multipart uploads that are not completed.
type Abort struct {
	Days int32 `xml:"DaysAfterInitiation"`
}

// parse reads a configuration, and gives an id to each rule that has none. Errors are
// those with which S3 refuses it.
func parse(doc []byte) (*Config, error) {
	c := &Config{}
	if err := s3xml.Unmarshal(doc, Root, c); err != nil {
		return nil, err
	}
	for i := range c.Rules {
		if c.Rules[i].ID == "" {
			c.Rules[i].ID = rand.Text()
		}
	}
	return c, c.validate()
}

// prefixes returns, in order, the fewest prefixes below which all keys are that
// the enabled rules for which wanted holds can select.
func (c *Config) prefixes(wanted func(*Rule) bool) []string {
	var all, few []string
	for i := range c.Rules {
		if r := &c.Rules[i]; r.enabled() && wanted(r) {
			all = append(all, r.conditions().prefix())
		}
	}
	slices.Sort(all)
	for _, p := range all {
		if len(few) == 0 || !strings.HasPrefix(p, few[len(few)-1]) {
			few = append(few, p)
		}
	}
	return few
}

// selecting yields the rules that apply to a version.
func (c *Config) selecting(v *machine.Version) iter.Seq[*Rule] {
	return func(yield func(*Rule) bool) {
		for i := range c.Rules {
			if r := &c.Rules[i]; r.selects(v.Key, v.Size, v.Tags) && !yield(r) {
				return
			}
		}
	}
}

func (r *Rule) enabled() bool { return r.Status == "Enabled" }

func (r *Rule) actsOnUploads() bool { return r.Abort != nil }

func (r *Rule) actsOnVersions() bool {
	return r.Expiration != nil || r.NoncurrentExpiration != nil || len(r.Transitions)+len(r.NoncurrentTransitions) > 0
}

// conditions returns what the rule selects by, in whichever form it says so.
func (r *Rule) conditions() Conditions {
	switch {
	case r.Filter == nil:
		return Conditions{Prefix: r.Prefix}
	case r.Filter.And != nil:
		return *r.Filter.And
	}
	return r.Filter.Conditions
}

// selects reports whether the rule is enabled and applies to such an object.
func (r *Rule) selects(key string, size int64, tags []machine.Pair) bool {
	c := r.conditions()
	if !strings.HasPrefix(key, c.prefix()) || !r.enabled() {
		return false
	}
	if c.Greater != nil && size <= *c.Greater || c.Less != nil && size >= *c.Less {
		return false
	}
	for _, t := range c.Tags {
		if !slices.Contains(tags, machine.Pair{Name: t.Key, Value: t.Value}) {
			return false
		}
	}
	return true
}

func (c Conditions) prefix() string {
	if c.Prefix == nil {
		return ""
	}
	return *c.Prefix
}

func (c Conditions) bySize() bool { return c.Greater != nil || c.Less != nil }
