package lifecycle

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// el returns an element.
func el(name string, inner ...any) string {
	s := "<" + name + ">"
	for _, x := range inner {
		s += fmt.Sprint(x)
	}
	return s + "</" + name + ">"
}

func rule(inner ...any) string { return el("Rule", append(inner, el("Status", "Enabled"))...) }

func tag(key, value string) string { return el("Tag", el("Key", key), el("Value", value)) }

func expire(days int) string { return el("Expiration", el("Days", days)) }

func move(days int, to string) string {
	return el("Transition", el("Days", days), el("StorageClass", to))
}

func expireOld(days int, more ...any) string {
	return el("NoncurrentVersionExpiration", append(more, el("NoncurrentDays", days))...)
}

func moveOld(days int, to string, more ...any) string {
	return el("NoncurrentVersionTransition", append(more, el("NoncurrentDays", days), el("StorageClass", to))...)
}

func keep(n int) string { return el("NewerNoncurrentVersions", n) }

func abort(days int) string {
	return el("AbortIncompleteMultipartUpload", el("DaysAfterInitiation", days))
}

const (
	all     = "<Filter/>"
	markers = "<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>"
)

func configOf(t testing.TB, rules ...any) *Config {
	c, err := parse([]byte(el(Root, rules...)))
	require.NoError(t, err)
	return c
}

func TestWhatIsRefused(t *testing.T) {
	const xml, argument, request = s3err.MalformedXML, s3err.InvalidArgument, s3err.InvalidRequest
	tagged, midnight := el("Filter", tag("k", "v")), el("Date", "2030-01-01T00:00:00.000Z")
	sizes := func(above, below int) string {
		return el("Filter", el("And", el("ObjectSizeGreaterThan", above), el("ObjectSizeLessThan", below)))
	}
	for name, c := range map[string]struct {
		rules string
		code  s3err.Code
	}{
		"no rule":                      {"", xml},
		"no action":                    {rule(all), request},
		"status":                       {el("Rule", all, expire(1), el("Status", "enabled")), xml},
		"a misspelt filter":            {rule(el("Filter", el("Prefx", "a")), expire(1)), xml},
		"two conditions without And":   {rule(el("Filter", el("Prefix", "a"), tag("k", "v")), expire(1)), xml},
		"two tags without And":         {rule(el("Filter", tag("a", "b"), tag("k", "v")), expire(1)), xml},
		"a tag twice":                  {rule(el("Filter", el("And", tag("k", "a"), tag("k", "b"))), expire(1)), request},
		"expiration at once":           {rule(all, expire(0)), argument},
		"expiration without a time":    {rule(all, el("Expiration")), xml},
		"days and date":                {rule(all, el("Expiration", midnight, el("Days", 1))), xml},
		"days here, a date there":      {rule(all, move(1, "GLACIER"), el("Expiration", midnight)), request},
		"expiration before the move":   {rule(all, move(5, "GLACIER"), expire(5)), argument},
		"noncurrent at once":           {rule(all, expireOld(0)), argument},
		"abort at once":                {rule(all, abort(0)), argument},
		"LC-3 not midnight":            {rule(all, el("Expiration", el("Date", "2030-01-01T00:00:01Z"))), argument},
		"LC-3 midnight elsewhere":      {rule(all, el("Expiration", el("Date", "2030-01-01T00:00:00+01:00"))), argument},
		"LC-6 markers and days":        {rule(all, el("Expiration", el("Days", 1), el("ExpiredObjectDeleteMarker", true))), request},
		"LC-6 markers and tags":        {rule(tagged, markers), request},
		"LC-6 abort and tags":          {rule(tagged, abort(1)), request},
		"LC-6 abort and sizes":         {rule(sizes(1, 9), abort(1)), request},
		"LC-7 without a filter":        {rule(el("Prefix"), expireOld(1, keep(1))), request},
		"LC-7 none":                    {rule(all, expireOld(1, keep(0))), argument},
		"LC-7 too many":                {rule(all, moveOld(1, "GLACIER", keep(101))), argument},
		"LC-9 to STANDARD":             {rule(all, move(1, "STANDARD")), xml},
		"LC-9 to no class":             {rule(all, move(1, "")), xml},
		"LC-9 upwards":                 {rule(all, move(1, "GLACIER"), move(200, "GLACIER_IR")), argument},
		"LC-9 one zone to instant":     {rule(all, move(30, "ONEZONE_IA"), move(90, "GLACIER_IR")), request},
		"LC-9 a class twice":           {rule(all, move(1, "GLACIER"), move(2, "GLACIER")), request},
		"LC-10 too young":              {rule(all, move(29, "STANDARD_IA")), argument},
		"LC-10 too young, noncurrent":  {rule(all, moveOld(29, "ONEZONE_IA")), argument},
		"LC-10 too short a stay":       {rule(all, move(30, "STANDARD_IA"), move(59, "GLACIER")), argument},
		"LC-12 no size is in between":  {rule(sizes(5, 5), expire(1)), request},
		"LC-14 both filter and prefix": {rule(all, el("Prefix", "a"), expire(1)), xml},
		"LC-14 neither":                {rule(expire(1)), xml},
		"LC-19 one id twice":           {strings.Repeat(rule(el("ID", "a"), all, expire(1)), 2), argument},
		"LC-19 a long id":              {rule(el("ID", strings.Repeat("a", 256)), all, expire(1)), argument},
		"LC-19 too many rules":         {strings.Repeat(rule(all, expire(1)), 1001), request},
	} {
		_, err := parse([]byte(el(Root, c.rules)))
		require.ErrorIs(t, err, s3err.New(c.code), name)
	}
}

// LC-19: ids are made up once, and stay.
func TestAConfigurationIsStoredAsItWasGiven(t *testing.T) {
	c := configOf(t,
		rule(el("Prefix"), move(0, "GLACIER"), expire(1)),
		rule(all, markers, abort(7), moveOld(30, "STANDARD_IA", keep(100)), moveOld(60, "GLACIER"), expireOld(61, keep(1))),
		rule(el("Filter", el("And", el("Prefix", "a/"), tag("a", ""), tag("b", "c"), el("ObjectSizeGreaterThan", 0))),
			el("Expiration", el("Date", "2030-01-01T00:00:00Z"))),
	)
	require.NotEmpty(t, c.Rules[0].ID)
	doc, err := s3xml.Marshal(Root, c)
	require.NoError(t, err)
	back, err := parse(doc)
	require.NoError(t, err)
	require.Equal(t, c, back)
}

func TestOnlyWhatRulesCanSelectIsListed(t *testing.T) {
	under := func(prefix, action string) string { return rule(el("Prefix", prefix), action) }
	c := configOf(t, under("b/x", expire(1)), under("c", expire(1)), under("b/", expire(1)), under("a", abort(1)),
		el("Rule", all, expire(1), el("Status", "Disabled")))
	require.Equal(t, []string{"b/", "c"}, c.prefixes((*Rule).actsOnVersions))
	require.Equal(t, []string{"a"}, c.prefixes((*Rule).actsOnUploads))
}
