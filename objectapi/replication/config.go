package replication

import (
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
)

// Setting is the replication of a bucket.
var Setting = bucket.Setting[Config]{Field: bucket.FieldReplication, Parse: Parse}

// Config is a ReplicationConfiguration.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/replication-add-config.html
type Config struct {
	// Since is the generation of the bucket from which on it has always had a configuration. Who
	// stores one sets it.
	Since uint64 `xml:"since,attr"`
	// Assumes says that Role existed when the configuration was stored, as it now must. It is set in
	// the same way, whatever a client has sent. Without it, a node of 0.3.0 replicates as the account's root.
	Assumes bool   `xml:"assumes,attr,omitempty"`
	Role    string `xml:"Role"`
	Rules   []Rule `xml:"Rule"`

	walkNumbers map[string]uint64
}

// Rule sends some objects to one destination. With a Filter it is of the second schema (V2),
// else of the first.
type Rule struct {
	ID          string      `xml:"ID,omitempty"`
	Priority    *int        `xml:"Priority"`
	Prefix      *string     `xml:"Prefix"`
	Filter      *Filter     `xml:"Filter"`
	Status      string      `xml:"Status"`
	Selection   *Selection  `xml:"SourceSelectionCriteria"`
	Existing    *Switch     `xml:"ExistingObjectReplication"`
	Destination Destination `xml:"Destination"`
	Markers     *Switch     `xml:"DeleteMarkerReplication"`
}

// Filter has at most one of its fields; with none it selects everything.
type Filter struct {
	Prefix *string `xml:"Prefix"`
	Tag    *Tag    `xml:"Tag"`
	And    *struct {
		Prefix string `xml:"Prefix,omitempty"`
		Tags   []Tag  `xml:"Tag"`
	} `xml:"And"`
}

// Tag is a tag that an object must have.
type Tag struct {
	Key   string `xml:"Key"`
	Value string `xml:"Value"`
}

// Selection adds what is not replicated by default.
type Selection struct {
	KMS                  *Switch `xml:"SseKmsEncryptedObjects"`
	ReplicaModifications *Switch `xml:"ReplicaModifications"`
}

// Destination is where a rule's objects go, and what changes on the way.
type Destination struct {
	Bucket       string `xml:"Bucket"` // see [ParseARN]
	Account      string `xml:"Account,omitempty"`
	StorageClass string `xml:"StorageClass,omitempty"`
	Translation  *struct {
		Owner string `xml:"Owner"`
	} `xml:"AccessControlTranslation"`
	Encryption *struct {
		KeyID string `xml:"ReplicaKmsKeyID"`
	} `xml:"EncryptionConfiguration"`
	Time *struct {
		Switch
		Time *Minutes `xml:"Time"`
	} `xml:"ReplicationTime"`
	Metrics *struct {
		Switch
		Threshold *Minutes `xml:"EventThreshold"`
	} `xml:"Metrics"`
}

// Minutes is a span of time.
type Minutes struct {
	Minutes int `xml:"Minutes"`
}

// Switch is an element that is Enabled or Disabled. One that is left out is disabled.
type Switch struct {
	Status string `xml:"Status"`
}

const enabled, disabled = "Enabled", "Disabled"

func (s *Switch) on() bool { return s != nil && s.Status == enabled }

func (r *Rule) priority() int {
	if r.Priority == nil {
		return 0
	}
	return *r.Priority
}

func (r *Rule) prefix() string {
	switch f := r.Filter; {
	case r.Prefix != nil:
		return *r.Prefix
	case f != nil && f.Prefix != nil:
		return *f.Prefix
	case f != nil && f.And != nil:
		return f.And.Prefix
	}
	return ""
}

func (r *Rule) tags() []Tag {
	switch f := r.Filter; {
	case f != nil && f.Tag != nil:
		return []Tag{*f.Tag}
	case f != nil && f.And != nil:
		return f.And.Tags
	}
	return nil
}

func (r *Rule) selection() Selection {
	if r.Selection == nil {
		return Selection{}
	}
	return *r.Selection
}

// timed reports whether the rule has Replication Time Control.
func (r *Rule) timed() bool { return r.Destination.Time != nil && r.Destination.Time.on() }

// covers reports whether the rule is enabled and its filter selects an object.
func (r *Rule) covers(key string, tags []machine.Pair) bool {
	lacks := func(t Tag) bool { return !slices.Contains(tags, machine.Pair{Name: t.Key, Value: t.Value}) }
	return r.Status == enabled && strings.HasPrefix(key, r.prefix()) && !slices.ContainsFunc(r.tags(), lacks)
}

// rulesFor returns, for each destination, the rule of the highest priority among those that
// cover an object (RP-6).
func (c *Config) rulesFor(key string, tags []machine.Pair) []*Rule {
	var won []*Rule
	for i := range c.Rules {
		r := &c.Rules[i]
		if !r.covers(key, tags) {
			continue
		}
		at := slices.IndexFunc(won, func(w *Rule) bool { return w.Destination.Bucket == r.Destination.Bucket })
		if at < 0 {
			won = append(won, r)
		} else if r.priority() > won[at].priority() {
			won[at] = r
		}
	}
	return won
}

// Destinations returns the ARNs that the rules name, each once, in order.
func (c *Config) Destinations() []string {
	if c == nil {
		return nil
	}
	var arns []string
	for i := range c.Rules {
		arns = append(arns, c.Rules[i].Destination.Bucket)
	}
	slices.Sort(arns)
	return slices.Compact(arns)
}
