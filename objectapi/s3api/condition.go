package s3api

import (
	"cmp"
	"net/http"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
)

// readCondition is what a reader wants of the object it reads. The zero value
// wants nothing.
// Source: RFC 9110 13.2.2, https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetObject.html
type readCondition struct {
	match, noneMatch     string
	modified, unmodified time.Time // zero: not asked
	copying              bool      // all failures are 412
}

// readCondition reads the conditional headers of a GET.
func (q *request) readCondition() readCondition {
	return readCondition{
		match: q.conditionHeader("If-Match"), noneMatch: q.conditionHeader("If-None-Match"),
		modified: q.dateHeader("If-Modified-Since"), unmodified: q.dateHeader("If-Unmodified-Since"),
	}
}

// copyCondition reads those of a copy, which are about its source.
func (q *request) copyCondition() readCondition { return q.conditionOf("X-Amz-Copy-Source-If-") }

// conditionOf reads the headers that begin with p, of a request that is no read.
func (q *request) conditionOf(p string) readCondition {
	return readCondition{
		match: q.conditionHeader(p + "Match"), noneMatch: q.conditionHeader(p + "None-Match"),
		modified: q.dateHeader(p + "Modified-Since"), unmodified: q.dateHeader(p + "Unmodified-Since"),
		copying: true,
	}
}

// conditionHeader returns all lines of a header as one list. name is in its canonical form.
func (q *request) conditionHeader(name string) string {
	return strings.TrimSpace(strings.Join(q.r.Header[name], ","))
}

// dateHeader returns a date; one that is none does not count, as RFC 9110 has it.
func (q *request) dateHeader(name string) time.Time {
	v := q.conditionHeader(name)
	if v == "" {
		return time.Time{}
	}
	t, err := parseTime(v)
	if err != nil {
		return time.Time{}
	}
	return t
}

// check returns nil if c holds of the object, else PreconditionFailed or
// NotModified. ETag conditions win over dates.
func (c *readCondition) check(rec *machine.Record) error {
	modified := rec.Modified.Std().Truncate(time.Second)
	switch {
	case c.match != "":
		if !etagListed(c.match, rec.ETag(), strongETag) {
			return failed("If-Match")
		}
	case !c.unmodified.IsZero() && modified.After(c.unmodified):
		return failed("If-Unmodified-Since")
	}
	switch {
	case c.noneMatch != "":
		if etagListed(c.noneMatch, rec.ETag(), bareETag) {
			return c.notModified("If-None-Match")
		}
	case !c.modified.IsZero() && !modified.After(c.modified):
		return c.notModified("If-Modified-Since")
	}
	return nil
}

// rangeHolds reports whether a Range is to be answered: the object is still the
// one that If-Range, if it is there, names by entity tag or by date.
// Source: RFC 9110 13.1.5; the comparison is strong.
func (q *request) rangeHolds(rec *machine.Record) bool {
	v := q.conditionHeader("If-Range")
	if v == "" {
		return true
	}
	if t, err := http.ParseTime(v); err == nil {
		return t.Equal(rec.Modified.Std().Truncate(time.Second))
	}
	return strongETag(v) == rec.ETag()
}

func failed(header string) error {
	return s3err.New(s3err.PreconditionFailed).With("Condition", header)
}

func (c *readCondition) notModified(header string) error {
	if c.copying {
		return failed(header)
	}
	return errNotModified
}

var errNotModified = s3err.New(s3err.NotModified)

// checkRead checks the conditions of a GET or HEAD. A 304 has the headers by which a cache updates
// its copy. Date and Vary are set for every response.
// Source: RFC 9110 15.4.5
func (q *request) checkRead(rec *machine.Record) error {
	cond := q.readCondition()
	if err := cond.check(rec); err != error(errNotModified) {
		return err
	}
	return errNotModified.
		WithHeader("ETag", quoted(rec.ETag())).
		WithHeader("Last-Modified", httpTime(rec.Modified.Std())).
		WithHeader("Cache-Control", cmp.Or(q.query.Get("response-cache-control"), rec.CacheControl)).
		WithHeader("Expires", cmp.Or(q.query.Get("response-expires"), rec.Expires))
}

// etagListed reports whether a list of entity tags has etag, or is "*". Quotes
// may be missing. bare is bareETag or strongETag.
func etagListed(list, etag string, bare func(string) string) bool {
	for tag := range strings.SplitSeq(list, ",") {
		if tag = bare(tag); tag == "*" || tag == etag {
			return true
		}
	}
	return false
}

// bareETag takes white space, weakness and quotes off an entity tag.
func bareETag(s string) string {
	s = strings.TrimPrefix(strings.TrimSpace(s), "W/")
	return strings.TrimSuffix(strings.TrimPrefix(s, `"`), `"`)
}

// strongETag is bareETag for a strong comparison, in which a weak tag equals nothing.
// Source: RFC 9110 8.8.3.2
func strongETag(s string) string {
	if weak := strings.TrimSpace(s); strings.HasPrefix(weak, "W/") {
		return weak
	}
	return bareETag(s)
}

func quoted(etag string) string { return `"` + etag + `"` }

func httpTime(t time.Time) string { return t.UTC().Format(http.TimeFormat) }

// writeCondition reads the conditions of a PUT, copy or Complete, which the
// command evaluates.
func (q *request) writeCondition() (c machine.Cond, err error) {
	match, noneMatch := q.conditionHeader("If-Match"), q.conditionHeader("If-None-Match")
	if match != "" && noneMatch != "" {
		return c, invalidRequest("If-Match and If-None-Match cannot both be given.")
	}
	if err := checkOneETag("If-None-Match", noneMatch); err != nil {
		return c, err
	}
	c.Absent = bareETag(noneMatch) == "*"
	if !c.Absent {
		c.NotETag = bareETag(noneMatch)
	}
	c.ETag, err = matchedETag(match)
	return c, err
}

// matchedETag returns the entity tag that a write or a delete must find; "" if value is.
func matchedETag(value string) (string, error) {
	return strongETag(value), checkOneETag("If-Match", value)
}

// checkOneETag refuses a list and an empty tag, which a command cannot evaluate.
func checkOneETag(header, value string) error {
	if value != "" && (bareETag(value) == "" || strings.ContainsAny(bareETag(value), `,"`)) {
		return invalidArgument(header, value, "In a write or a delete, "+header+" must be one ETag or *.")
	}
	return nil
}

// conditionKeys returns the values of s3:if-match and s3:if-none-match for what the request addresses.
// Policies demand them so that no object is replaced unseen. So a write has the first only if it
// names the object that it replaces, and the second only if it replaces none.
func (q *request) conditionKeys(writes bool) (match, noneMatch string) {
	if q.honors("If-Match") {
		match = q.conditionHeader("If-Match")
	}
	if q.honors("If-None-Match") {
		noneMatch = q.conditionHeader("If-None-Match")
	}
	if !writes {
		return match, noneMatch
	}
	if etagListed(match, "*", strongETag) {
		match = ""
	}
	if bareETag(noneMatch) != "*" {
		return match, ""
	}
	return match, "*"
}
