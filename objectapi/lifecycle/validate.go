package lifecycle

import (
	"cmp"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/cairn-storage/cairn/objectapi/calendar"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
)

// S3's limits of a configuration.
const (
	maxRules = 1000
	maxID    = 255
	maxKeep  = 100
)

// CheckNew refuses in a client's configuration what a stored one may have.
func (c *Config) CheckNew() error {
	if c.MinimumSize != "" {
		return malformed("TransitionDefaultMinimumObjectSize is not an element. Send the header x-amz-transition-default-minimum-object-size.")
	}
	for _, r := range c.Rules {
		if and := r.conditions(); r.Filter != nil && r.Filter.And != nil && and.Prefix == nil && len(and.Tags) == 0 && !and.bySize() {
			return malformed("And needs conditions. To select the whole bucket, leave the Filter empty.").With("RuleID", r.ID)
		}
	}
	return nil
}

func (c *Config) validate() error {
	switch {
	case len(c.Rules) == 0:
		return malformed("A lifecycle configuration needs at least one rule.")
	case len(c.Rules) > maxRules:
		return badRequest("The number of lifecycle rules must not exceed the allowed limit of %d rules.", maxRules)
	}
	ids := map[string]bool{}
	for i := range c.Rules {
		r := &c.Rules[i]
		if ids[r.ID] {
			return badArgument("Rule ID must be unique. Found same ID for more than one rule.").With("RuleID", r.ID)
		}
		ids[r.ID] = true
		if err := r.validate(); err != nil {
			return err.With("RuleID", r.ID)
		}
	}
	return nil
}

func (r *Rule) validate() *s3err.Error {
	switch {
	case utf8.RuneCountInString(r.ID) > maxID:
		return badArgument("ID length should not exceed allowed limit of %d.", maxID)
	case r.Status != "Enabled" && r.Status != "Disabled":
		return malformed("A rule's Status must be Enabled or Disabled.")
	case (r.Filter == nil) == (r.Prefix == nil):
		return malformed("A rule must have either a Filter or a Prefix. An empty Filter selects the whole bucket.")
	case !r.actsOnVersions() && !r.actsOnUploads():
		return badRequest("At least one action needs to be specified in a rule.")
	}
	return cmp.Or(r.validateFilter(), r.validateCurrent(), r.validateNoncurrent(), r.validateAbort())
}

func (r *Rule) validateFilter() *s3err.Error {
	if f := r.Filter; f != nil && len(f.Tags)+count(f.Prefix != nil, f.Greater != nil, f.Less != nil, f.And != nil) > 1 {
		return malformed("A Filter can have only one of Prefix, Tag, ObjectSizeGreaterThan, ObjectSizeLessThan and And. Use And to combine conditions.")
	}
	c := r.conditions()
	switch {
	case len(c.prefix()) > machine.MaxKey:
		return badRequest("The maximum size of a prefix is %d bytes.", machine.MaxKey)
	case c.Greater != nil && *c.Greater < 0, c.Less != nil && *c.Less < 1:
		return badArgument("'ObjectSizeGreaterThan' must not be negative, and 'ObjectSizeLessThan' must be positive.")
	case c.Greater != nil && c.Less != nil && *c.Greater >= *c.Less:
		return badRequest("'ObjectSizeLessThan' has to be a value greater than 'ObjectSizeGreaterThan'.")
	case len(c.Tags) > machine.MaxTags:
		return badRequest("A filter can have at most %d tags.", machine.MaxTags)
	}
	for i, t := range c.Tags {
		if n := utf8.RuneCountInString(t.Key); n == 0 || n > machine.MaxTagKey || utf8.RuneCountInString(t.Value) > machine.MaxTagValue {
			return badRequest("A tag's Key must have 1 to %d characters, and its Value at most %d.", machine.MaxTagKey, machine.MaxTagValue)
		}
		if slices.ContainsFunc(c.Tags[:i], func(u Tag) bool { return u.Key == t.Key }) {
			return badRequest("Duplicate Tag Keys are not allowed.")
		}
	}
	return nil
}

// step is a transition or, without a class, an expiration.
type step struct {
	Age
	class string
}

func (r *Rule) validateCurrent() *s3err.Error {
	var steps []step
	for _, t := range r.Transitions {
		if t.StorageClass == "" {
			return malformed("A Transition needs a StorageClass.")
		}
		steps = append(steps, step{t.Age, t.StorageClass})
	}
	switch e, c := r.Expiration, r.conditions(); {
	case e == nil:
	case e.Markers == nil:
		steps = append(steps, step{Age: e.Age})
	case e.Date != nil || e.Days != nil:
		return badRequest("ExpiredObjectDeleteMarker cannot be specified with Days or Date.")
	case len(c.Tags) > 0 || c.bySize():
		return badRequest("ExpiredObjectDeleteMarker cannot be specified with Tags or object sizes.")
	}
	return validateSteps(steps, "Days")
}

func (r *Rule) validateNoncurrent() *s3err.Error {
	var steps []step
	var keeps []*int32
	for _, t := range r.NoncurrentTransitions {
		if t.StorageClass == "" {
			return malformed("A NoncurrentVersionTransition needs a StorageClass.")
		}
		steps, keeps = append(steps, step{Age{Days: t.Days}, t.StorageClass}), append(keeps, t.Keep)
	}
	if e := r.NoncurrentExpiration; e != nil {
		steps, keeps = append(steps, step{Age: Age{Days: e.Days}}), append(keeps, e.Keep)
	}
	for _, keep := range keeps {
		switch {
		case keep == nil:
		case r.Filter == nil:
			return badRequest("NewerNoncurrentVersions can only be used in a rule with a Filter.")
		case *keep < 1 || *keep > maxKeep:
			return badArgument("'NewerNoncurrentVersions' must be between 1 and %d.", maxKeep)
		}
	}
	return validateSteps(steps, "NoncurrentDays")
}

func (r *Rule) validateAbort() *s3err.Error {
	switch c := r.conditions(); {
	case r.Abort == nil:
	case r.Abort.Days < 1:
		return badArgument("'DaysAfterInitiation' for AbortIncompleteMultipartUpload action must be a positive integer.")
	case len(c.Tags) > 0 || c.bySize():
		return badRequest("AbortIncompleteMultipartUpload cannot be specified with Tags or object sizes.")
	}
	return nil
}

// validateSteps checks what a rule does to either current or noncurrent versions:
// each step, and that they lead down the waterfall. days is the element's name.
func validateSteps(steps []step, days string) *s3err.Error {
	for _, s := range steps {
		if err := s.validate(days); err != nil {
			return err
		}
	}
	slices.SortFunc(steps, func(a, b step) int { return cmp.Compare(a.depth(), b.depth()) })
	for i := 1; i < len(steps); i++ {
		switch a, b := steps[i-1], steps[i]; {
		case (a.Date == nil) != (b.Date == nil):
			return badRequest("Found mixed 'Date' and 'Days' based Expiration and Transition actions in a lifecycle rule.")
		case a.class == b.class:
			return badRequest("'StorageClass' must be different for the transitions of one rule.")
		case b.class != "" && !leadsTo(a.class, b.class):
			return badRequest("There is no transition from %s to %s.", a.class, b.class)
		case b.day() <= a.day():
			return badArgument("The %s must come later than the %s.", b, a)
		case b.class != "" && infrequent(a.class) && b.day()-a.day() < infrequentDays:
			return badArgument("The %s must come at least %d days after the %s.", b, infrequentDays, a)
		}
	}
	return nil
}

func (s step) validate(days string) *s3err.Error {
	switch {
	case s.depth() == 0:
		return malformed("There is no transition to the StorageClass %q.", s.class)
	case (s.Date == nil) == (s.Days == nil):
		return malformed("The %s must specify when it is due in exactly one way: see '%s'.", s, days)
	case s.Date != nil && !s.Date.Equal(calendar.Real.Start(*s.Date)):
		return badArgument("'Date' must be at midnight GMT.")
	case s.Days != nil && *s.Days < s.leastDays():
		return badArgument("'%s' of the %s must be at least %d.", days, s, s.leastDays())
	}
	return nil
}

func (s step) leastDays() int32 {
	switch {
	case s.class == "":
		return 1
	case infrequent(s.class):
		return infrequentDays
	}
	return 0
}

// depth orders steps: by the waterfall, expiration last.
func (s step) depth() int {
	if s.class == "" {
		return len(waterfall) + 1
	}
	return depth(s.class)
}

// day is comparable among steps of one form.
func (s step) day() int64 {
	if s.Date != nil {
		return s.Date.Unix() / (24 * 60 * 60)
	}
	return int64(*s.Days)
}

func (s step) String() string {
	if s.class == "" {
		return "expiration"
	}
	return "transition to " + s.class
}

func count(given ...bool) (n int) {
	for _, g := range given {
		if g {
			n++
		}
	}
	return n
}

func malformed(format string, args ...any) *s3err.Error {
	return s3err.Msg(s3err.MalformedXML, fmt.Sprintf(format, args...))
}

func badRequest(format string, args ...any) *s3err.Error {
	return s3err.Msg(s3err.InvalidRequest, fmt.Sprintf(format, args...))
}

func badArgument(format string, args ...any) *s3err.Error {
	return s3err.Msg(s3err.InvalidArgument, fmt.Sprintf(format, args...))
}
