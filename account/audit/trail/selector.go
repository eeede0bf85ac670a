package trail

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cairn-storage/cairn/account/audit"
)

// Selector is a basic event selector (CT-4). Its fields are named as on the wire.
type Selector struct {
	ReadWriteType                 string
	IncludeManagementEvents       *bool
	DataResources                 []DataResource
	ExcludeManagementEventSources []string
}

// DataResource selects the data events of resources whose ARNs begin with one of the values.
type DataResource struct {
	Type   string
	Values []string
}

// AdvancedSelector selects the records that all its fields match.
type AdvancedSelector struct {
	Name           string `json:",omitempty"`
	FieldSelectors []FieldSelector
}

// FieldSelector matches a value that meets one of the positive conditions, if there are any, and none
// of the negative ones.
type FieldSelector struct {
	Field         string
	Equals        []string `json:",omitempty"`
	StartsWith    []string `json:",omitempty"`
	EndsWith      []string `json:",omitempty"`
	NotEquals     []string `json:",omitempty"`
	NotStartsWith []string `json:",omitempty"`
	NotEndsWith   []string `json:",omitempty"`
}

// fields are what advanced selectors can test, of a record and one of its resources.
var fields = map[string]func(*audit.Record, audit.Resource) string{
	"eventCategory":    func(r *audit.Record, _ audit.Resource) string { return r.Category },
	"eventSource":      func(r *audit.Record, _ audit.Resource) string { return r.Source },
	"eventName":        func(r *audit.Record, _ audit.Resource) string { return r.Name },
	"eventType":        func(r *audit.Record, _ audit.Resource) string { return r.Type },
	"errorCode":        func(r *audit.Record, _ audit.Resource) string { return r.ErrorCode },
	"readOnly":         func(r *audit.Record, _ audit.Resource) string { return strconv.FormatBool(r.ReadOnly) },
	"userIdentity.arn": func(r *audit.Record, _ audit.Resource) string { return r.Caller.ARN },
	"resources.type":   func(_ *audit.Record, res audit.Resource) string { return res.Type },
	"resources.ARN":    func(_ *audit.Record, res audit.Resource) string { return res.ARN },
}

func (t *Trail) selects(r *audit.Record) bool {
	if len(t.Selectors)+len(t.Advanced) == 0 {
		return r.Management
	}
	return slices.ContainsFunc(t.Selectors, func(s Selector) bool { return s.matches(r) }) ||
		slices.ContainsFunc(t.Advanced, func(s AdvancedSelector) bool { return s.matches(r) })
}

// takesData reports whether the trail may take a data event now.
func (t *Trail) takesData() bool {
	return t.Logging && (slices.ContainsFunc(t.Selectors, func(s Selector) bool { return len(s.DataResources) > 0 }) ||
		slices.ContainsFunc(t.Advanced, func(s AdvancedSelector) bool { return s.equals("eventCategory") == audit.Data }))
}

func (s *Selector) matches(r *audit.Record) bool {
	switch {
	case s.ReadWriteType == "ReadOnly" && !r.ReadOnly, s.ReadWriteType == "WriteOnly" && r.ReadOnly:
		return false
	case r.Management:
		return *s.IncludeManagementEvents && !slices.Contains(s.ExcludeManagementEventSources, r.Source)
	}
	for _, d := range s.DataResources {
		for _, res := range r.Resources {
			if res.Type == d.Type && meets(res.ARN, d.Values, strings.HasPrefix) {
				return true
			}
		}
	}
	return false
}

func meets(have string, values []string, test func(have, value string) bool) bool {
	return slices.ContainsFunc(values, func(v string) bool { return test(have, v) })
}

// matches wants type and ARN to be those of one resource.
func (s *AdvancedSelector) matches(r *audit.Record) bool {
	with := func(res audit.Resource) bool {
		return !slices.ContainsFunc(s.FieldSelectors, func(f FieldSelector) bool { return !f.matches(fields[f.Field](r, res)) })
	}
	return slices.ContainsFunc(r.Resources, with) || len(r.Resources) == 0 && with(audit.Resource{})
}

func (f *FieldSelector) matches(v string) bool {
	return (len(f.Equals)+len(f.StartsWith)+len(f.EndsWith) == 0 ||
		slices.Contains(f.Equals, v) || meets(v, f.StartsWith, strings.HasPrefix) || meets(v, f.EndsWith, strings.HasSuffix)) &&
		!slices.Contains(f.NotEquals, v) && !meets(v, f.NotStartsWith, strings.HasPrefix) && !meets(v, f.NotEndsWith, strings.HasSuffix)
}

// equals returns the one value that a field must have; "" if there is no such.
func (s *AdvancedSelector) equals(field string) string {
	for _, f := range s.FieldSelectors {
		if f.Field == field && len(f.Equals) == 1 && len(f.values()) == 1 {
			return f.Equals[0]
		}
	}
	return ""
}

func (f *FieldSelector) values() []string {
	return slices.Concat(f.Equals, f.StartsWith, f.EndsWith, f.NotEquals, f.NotStartsWith, f.NotEndsWith)
}

// AWS's limits, and one on the bytes of all values, which AWS has only for each.
const (
	maxSelectors      = 5
	maxDataResources  = 250
	maxAdvancedValues = 500
	maxValueBytes     = 32 << 10
)

// Select replaces the trail's selectors with those of one kind, and fills in their defaults. If they
// are not valid it says why and changes nothing.
func (t *Trail) Select(basic []Selector, advanced []AdvancedSelector) error {
	if (len(basic) == 0) == (len(advanced) == 0) || len(basic) > maxSelectors {
		return fmt.Errorf("give either 1 to %d event selectors or advanced event selectors", maxSelectors)
	}
	var values []string
	basic = slices.Clone(basic)
	for i := range basic {
		if err := basic[i].complete(); err != nil {
			return err
		}
		for _, d := range basic[i].DataResources {
			values = append(values, d.Values...)
		}
	}
	limit, size := maxDataResources, 0
	for _, s := range advanced {
		if err := s.check(); err != nil {
			return err
		}
		limit, size = maxAdvancedValues, size+len(s.Name)
		for _, f := range s.FieldSelectors {
			values = append(values, f.values()...)
		}
	}
	if len(values) > limit || size+len(strings.Join(values, "")) > maxValueBytes {
		return fmt.Errorf("the selectors of a trail can have at most %d values and %d bytes in total", limit, maxValueBytes)
	}
	t.Selectors, t.Advanced = basic, advanced
	return nil
}

// DefaultSelector returns what a new trail selects: all management events.
func DefaultSelector() (s Selector) {
	_ = s.complete() // nothing is wrong with nothing
	return s
}

func (s *Selector) complete() error {
	if s.ReadWriteType == "" {
		s.ReadWriteType = "All"
	}
	if s.IncludeManagementEvents == nil {
		s.IncludeManagementEvents = new(true)
	}
	s.DataResources = append([]DataResource{}, s.DataResources...)
	s.ExcludeManagementEventSources = append([]string{}, s.ExcludeManagementEventSources...)
	if !slices.Contains([]string{"All", "ReadOnly", "WriteOnly"}, s.ReadWriteType) {
		return errors.New("ReadWriteType must be All, ReadOnly or WriteOnly")
	}
	for i, source := range s.ExcludeManagementEventSources {
		if i > 1 || source != "kms.amazonaws.com" && source != "rdsdata.amazonaws.com" {
			return errors.New("only kms.amazonaws.com and rdsdata.amazonaws.com can be excluded")
		}
	}
	for _, d := range s.DataResources {
		foreign := func(v string) bool { return v != "arn:aws:s3" && !strings.HasPrefix(v, "arn:aws:s3:::") }
		if d.Type != audit.TypeObject || len(d.Values) == 0 || slices.ContainsFunc(d.Values, foreign) {
			return errors.New("data resources must be of the type " + audit.TypeObject + ", with values such as arn:aws:s3:::bucket/prefix")
		}
	}
	return nil
}

// dataTypes are the resources.type that have data events.
var dataTypes = []string{audit.TypeObject, audit.TypeSnapshot, audit.TypeMetric}

func (s *AdvancedSelector) check() error {
	for _, f := range s.FieldSelectors {
		if fields[f.Field] == nil || len(f.values()) == 0 {
			return fmt.Errorf("the field %.64q cannot be used in a selector, or has no condition", f.Field)
		}
		if f.Field == "readOnly" && s.equals(f.Field) != "true" && s.equals(f.Field) != "false" {
			return errors.New("readOnly must equal true or false")
		}
	}
	switch category := s.equals("eventCategory"); {
	case category != audit.Management && category != audit.Data:
		return errors.New("each selector needs an eventCategory that equals Management or Data")
	case category == audit.Data && !slices.Contains(dataTypes, s.equals("resources.type")):
		return errors.New("a selector of data events needs a resources.type that equals one of " + strings.Join(dataTypes, ", "))
	}
	return nil
}
