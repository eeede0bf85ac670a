package notify

import (
	"crypto/rand"
	"fmt"
	"net/url"
	"strings"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// Root is the root element of a configuration.
const Root = "NotificationConfiguration"

// Bridge is the name of the target that an EventBridgeConfiguration, which names none, means.
const Bridge = "eventbridge"

const (
	maxRules  = 100
	maxID     = 255
	maxFilter = 1024
)

// Setting is the notification configuration of a bucket.
var Setting = bucket.Setting[Config]{Field: bucket.FieldNotification, Parse: Parse}

// Config says which events of a bucket go where.
type Config struct {
	Topics      []*Rule   `xml:"TopicConfiguration"`
	Queues      []*Rule   `xml:"QueueConfiguration"`
	Functions   []*Rule   `xml:"CloudFunctionConfiguration"`
	EventBridge *struct{} `xml:"EventBridgeConfiguration"`

	rules   []*Rule         // of all three lists
	targets map[string]bool // all that it sends to, by name
}

// Rule sends some events about some keys to a destination. It has the ARN that its list is for.
type Rule struct {
	ID       string   `xml:"Id"`
	Topic    string   `xml:",omitempty"`
	Queue    string   `xml:",omitempty"`
	Function string   `xml:"CloudFunction,omitempty"`
	Events   []string `xml:"Event"`
	Filter   *Filter

	to             ARN
	names          map[string]bool // of the events
	prefix, suffix string
}

// Filter selects keys.
type Filter struct {
	S3Key struct{ FilterRule []FilterRule }
}

// FilterRule is a prefix or a suffix, encoded as keys in events are.
type FilterRule struct{ Name, Value string }

// Parse reads a configuration, and gives an id to each rule that has none.
func Parse(doc []byte) (*Config, error) {
	c := &Config{targets: map[string]bool{}}
	if err := s3xml.Unmarshal(doc, Root, c); err != nil {
		return nil, err
	}
	if len(c.Topics)+len(c.Queues)+len(c.Functions) > maxRules {
		return nil, s3err.Msg(s3err.InvalidArgument, fmt.Sprintf("A bucket can have at most %d notification configurations.", maxRules))
	}
	for i, rules := range [][]*Rule{c.Topics, c.Queues, c.Functions} {
		for _, r := range rules {
			if err := r.parse(i); err != nil {
				return nil, err
			}
			if err := c.add(r); err != nil {
				return nil, err
			}
		}
	}
	if c.EventBridge != nil {
		c.targets[Bridge] = true
	}
	return c, nil
}

// Empty reports whether the configuration sends nothing.
func (c *Config) Empty() bool { return len(c.targets) == 0 }

// add refuses a rule that could match an event together with another.
func (c *Config) add(r *Rule) error {
	for _, other := range c.rules {
		if other.ID == r.ID {
			return invalid("Same ID used for multiple configurations. IDs must be unique.", "Id", r.ID)
		}
		if r.overlaps(other) {
			return invalid("Configuration is ambiguously defined. Cannot have overlapping suffixes in two rules if the prefixes are overlapping for the same event type.",
				"Id", other.ID+", "+r.ID)
		}
	}
	c.rules, c.targets[r.to.Target] = append(c.rules, r), true
	return nil
}

// match returns the one rule for an event, or nil.
func (c *Config) match(name, key string) *Rule {
	for _, r := range c.rules {
		if r.names[name] && strings.HasPrefix(key, r.prefix) && strings.HasSuffix(key, r.suffix) {
			return r
		}
	}
	return nil
}

// parse completes a rule of the list with that number.
func (r *Rule) parse(list int) (err error) {
	arn := []string{r.Topic, r.Queue, r.Function}[list]
	if arn == "" || arn != r.Topic+r.Queue+r.Function || len(r.Events) == 0 {
		return s3err.New(s3err.MalformedXML)
	}
	if r.to, err = parseARN(arn, []string{"sns", "sqs", lambda}[list]); err != nil {
		return err
	}
	if r.ID == "" {
		r.ID = uuid(rand.Text())
	}
	if len(r.ID) > maxID {
		return invalid(fmt.Sprintf("An ID can have at most %d bytes.", maxID), "Id", r.ID)
	}
	if err := r.parseEvents(); err != nil || r.Filter == nil {
		return err
	}
	return r.parseFilter()
}

func (r *Rule) parseEvents() error {
	r.names = map[string]bool{}
	for _, pattern := range r.Events {
		known := false
		for name := range kinds {
			if covers(pattern, name) {
				r.names[name], known = true, true
			}
		}
		if !known {
			return invalid("The event is not supported for notifications", "Event", pattern)
		}
	}
	return nil
}

func (r *Rule) parseFilter() error {
	seen := map[string]bool{}
	for i := range r.Filter.S3Key.FilterRule {
		f := &r.Filter.S3Key.FilterRule[i]
		value, err := url.QueryUnescape(f.Value)
		if err != nil { // a bare %
			value = f.Value
		}
		switch name := strings.ToLower(f.Name); {
		case len(value) > maxFilter:
			return invalid(fmt.Sprintf("Size of filter rule value cannot exceed %d bytes in UTF-8 representation", maxFilter), "FilterRule.Value", f.Value)
		case name == "prefix":
			f.Name, r.prefix = "Prefix", value
		case name == "suffix":
			f.Name, r.suffix = "Suffix", value
		default:
			return invalid("filter rule name must be either prefix or suffix", "FilterRule.Name", f.Name)
		}
		if seen[f.Name] {
			return invalid("Cannot specify more than one "+strings.ToLower(f.Name)+" rule in a filter.", "FilterRule.Name", f.Name)
		}
		seen[f.Name] = true
	}
	return nil
}

func (r *Rule) overlaps(o *Rule) bool {
	prefixes := strings.HasPrefix(r.prefix, o.prefix) || strings.HasPrefix(o.prefix, r.prefix)
	suffixes := strings.HasSuffix(r.suffix, o.suffix) || strings.HasSuffix(o.suffix, r.suffix)
	for name := range r.names {
		if prefixes && suffixes && o.names[name] {
			return true
		}
	}
	return false
}

func invalid(message, name, value string) error {
	return s3err.Msg(s3err.InvalidArgument, message).With("ArgumentName", name).With("ArgumentValue", fmt.Sprintf("%.600s", value))
}
