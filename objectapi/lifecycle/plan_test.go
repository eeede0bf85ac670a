package lifecycle

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/calendar"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/tiering"
	"github.com/cairn-storage/cairn/store"
)

// The example of the user guide.
var (
	made  = time.Date(2014, 1, 15, 10, 30, 0, 0, time.UTC)
	due   = time.Date(2014, 1, 19, 0, 0, 0, 0, time.UTC)
	later = made.AddDate(5, 0, 0)
)

type change = func(*machine.Version)

func version(changes ...change) machine.Version {
	v := machine.Version{Key: "a/k", Record: machine.Record{Size: smallObject, Modified: store.TimeOf(made), Versioned: true}}
	for _, c := range changes {
		c(&v)
	}
	return v
}

func current(v *machine.Version) { v.Latest = true }
func marker(v *machine.Version)  { v.Marker, v.Size = true, 0 }
func null(v *machine.Version)    { v.Versioned = false }
func held(v *machine.Version)    { v.Hold = machine.HoldOn }
func pending(v *machine.Version) { v.Replication = machine.Pending }
func ancient(v *machine.Version) { v.Modified = 1 }

func sized(n int64) change { return func(v *machine.Version) { v.Size = n } }

func in(class string) change {
	return func(v *machine.Version) { v.StorageClass, v.Class = class, placement(class) }
}

func inTier(t tiering.Tier) change {
	return func(v *machine.Version) {
		v.StorageClass, v.Class, v.Tiering = "INTELLIGENT_TIERING", placement(t.Like()), tiering.State{Tier: t}.Encode()
	}
}

func tagged(pairs ...string) change {
	return func(v *machine.Version) {
		for i := 0; i < len(pairs); i += 2 {
			v.Tags = append(v.Tags, machine.Pair{Name: pairs[i], Value: pairs[i+1]})
		}
	}
}

func plannerOf(t *testing.T, versioning machine.Versioning, rules ...any) *planner {
	return &planner{Config: configOf(t, rules...), versioning: versioning, day: calendar.Real}
}

// planned returns for each version its action, or "-".
func planned(t *testing.T, p *planner, now time.Time, versions ...machine.Version) string {
	t.Helper()
	actions, err := p.plan(versions, &place{}, now)
	require.NoError(t, err)
	var words []string
	for i := range versions {
		word := "-"
		if len(actions) > 0 && actions[0].version == &versions[i] {
			word, actions = strings.TrimSuffix(string(actions[0].Kind)+":"+actions[0].To, ":"), actions[1:]
		}
		words = append(words, word)
	}
	return strings.Join(words, " ")
}

// LC-1, LC-2, LC-3, LC-18
func TestTheInstantAtWhichARuleActs(t *testing.T) {
	for rules, c := range map[string]struct {
		versions []machine.Version
		want     string
	}{
		expire(3):             {[]machine.Version{version(current)}, "add-marker"},
		move(3, "GLACIER"):    {[]machine.Version{version(current)}, "transition:GLACIER"},
		expireOld(3):          {[]machine.Version{version(current), version(ancient)}, "- expire"},
		moveOld(3, "GLACIER"): {[]machine.Version{version(current, marker), version(ancient)}, "- transition:GLACIER"},

		el("Expiration", el("Date", "2014-01-19T00:00:00Z")): {[]machine.Version{version(current)}, "add-marker"},
	} {
		p := plannerOf(t, machine.Enabled, rule(all, rules))
		require.Empty(t, strings.Trim(planned(t, p, due.Add(-time.Millisecond), c.versions...), "- "), rules)
		require.Equal(t, c.want, planned(t, p, due, c.versions...), rules)
	}
	p := plannerOf(t, machine.Unversioned, rule(all, el("Expiration", el("Date", "2001-01-01T00:00:00Z"))))
	require.Equal(t, "expire", planned(t, p, made, version(current)), "a date goes on applying")

	c := configOf(t, rule(el("ID", "late"), all, abort(9)), rule(el("ID", "soon"), all, abort(3)))
	require.Equal(t, Due{due, "soon"}, c.Abortion("k", made, calendar.Real))
	require.Equal(t, made.Add(30*time.Second), c.Abortion("k", made, calendar.Day(10*time.Second)).At, "short days have no midnight")
}

func TestWhatIsPlanned(t *testing.T) {
	type versions = []machine.Version
	const off, on, suspended = machine.Unversioned, machine.Enabled, machine.Suspended
	one := func(changes ...change) versions { return versions{version(append(changes, current)...)} }
	filter := func(inner ...any) string { return el("Filter", el("And", inner...)) }
	between := filter(el("ObjectSizeGreaterThan", 10), el("ObjectSizeLessThan", 12))
	for name, c := range map[string]struct {
		versioning machine.Versioning
		rules      string
		versions   versions
		want       string
	}{
		"LC-4 never versioned":     {off, rule(all, expire(1)), one(null), "expire"},
		"LC-4 enabled":             {on, rule(all, expire(1)), versions{version(current, null), version()}, "add-marker -"},
		"LC-4 suspended, null":     {suspended, rule(all, expire(1)), one(null), "expire"},
		"LC-4 suspended, not null": {suspended, rule(all, expire(1)), one(), "add-marker"},

		"LC-5 a marker that hides":  {on, rule(all, markers) + rule(all, expire(1)), versions{version(current, marker), version()}, "- -"},
		"LC-5 alone":                {on, rule(all, markers), one(marker), "remove-marker"},
		"LC-5 alone and old":        {on, rule(all, expire(1)), one(marker), "remove-marker"},
		"LC-5 alone and young":      {on, rule(all, expire(9999)), one(marker), "-"},
		"LC-5 only markers":         {on, rule(all, markers), one(), "-"},
		"LC-5 switched off":         {on, rule(all, strings.Replace(markers, "true", "false", 1)), one(marker), "-"},
		"LC-5 a noncurrent marker":  {on, rule(all, expireOld(1)), versions{version(current), version(marker)}, "- expire"},
		"LC-5 markers have no data": {on, rule(filter(el("ObjectSizeLessThan", 5)), moveOld(1, "GLACIER")), versions{version(current), version(marker)}, "- -"},

		"LC-7 the newest stay":   {on, rule(all, expireOld(1, keep(2))), versions{version(current), version(), version(), version(), version()}, "- - - expire expire"},
		"LC-7 and the young":     {on, rule(all, expireOld(9999, keep(1))), versions{version(current), version(), version()}, "- - -"},
		"LC-7 each key its own":  {on, rule(all, expireOld(1, keep(1))), versions{version(current), version(), version(current), version()}, "- - - -"},
		"LC-7 what goes is none": {on, rule(all, expireOld(1, keep(1))) + rule(filter(tag("a", "b")), expireOld(1)), versions{version(current), version(tagged("a", "b")), version(), version()}, "- expire - expire"},

		"LC-8 deletion before transition": {off, rule(all, move(1, "GLACIER"), expire(2)), one(null), "expire"},
		"LC-8 transition before marker":   {on, rule(all, move(1, "GLACIER"), expire(2)), one(), "transition:GLACIER"},
		"LC-8 and then the marker":        {on, rule(all, move(1, "GLACIER"), expire(2)), one(in("GLACIER")), "add-marker"},
		"LC-8 the colder class":           {off, rule(all, move(30, "GLACIER")) + rule(all, move(30, "STANDARD_IA")), one(), "transition:GLACIER"},
		"LC-8 the earlier expiry":         {off, rule(all, expire(9999)) + rule(all, expire(1)), one(), "expire"},

		"LC-9 not upwards":              {off, rule(all, move(30, "STANDARD_IA")), one(in("GLACIER_IR")), "-"},
		"LC-9 not one zone to instant":  {off, rule(all, move(1, "GLACIER_IR")), one(in("ONEZONE_IA")), "-"},
		"LC-9 reduced redundancy":       {off, rule(all, move(30, "STANDARD_IA")), one(in("REDUCED_REDUNDANCY")), "transition:STANDARD_IA"},
		"LC-9 not out of an archive":    {off, rule(all, move(1, "GLACIER_IR")), one(inTier(tiering.Archive)), "-"},
		"LC-9 from archive to the like": {off, rule(all, move(1, "GLACIER")), one(inTier(tiering.Archive)), "transition:GLACIER"},

		"LC-11 small":              {off, rule(all, move(1, "GLACIER")), one(sized(smallObject - 1)), "-"},
		"LC-11 the rule has sizes": {off, rule(between, move(1, "GLACIER_IR")), one(sized(11)), "transition:GLACIER_IR"},
		"LC-12 exclusive":          {off, rule(between, expire(1)), versions{one(sized(10))[0], one(sized(11))[0], one(sized(12))[0]}, "- expire -"},
		"LC-13 all tags, and more": {off, rule(filter(tag("a", "1"), tag("b", "")), expire(1)), one(tagged("c", "", "b", "", "a", "1")), "expire"},
		"LC-13 a tag is missing":   {off, rule(filter(tag("a", "1"), tag("b", "")), expire(1)), one(tagged("a", "1")), "-"},
		"LC-13 another value":      {off, rule(filter(tag("a", "1")), expire(1)), one(tagged("a", "2")), "-"},
		"LC-14 another prefix":     {off, rule(el("Prefix", "b"), expire(1)), one(), "-"},
		"disabled":                 {off, el("Rule", all, expire(1), el("Status", "Disabled")), one(), "-"},

		"LC-15 locked":          {on, rule(all, expire(1), expireOld(1)), versions{version(current, held), version(held)}, "add-marker -"},
		"LC-15 locked may move": {on, rule(all, moveOld(1, "GLACIER"), expireOld(2)), versions{version(current), version(held)}, "- transition:GLACIER"},
		"LC-15 pending":         {on, rule(all, expire(1), expireOld(1)), versions{version(current, pending), version(pending)}, "- -"},

		"IT-1 without a rule": {off, rule(all, abort(1)), one(inTier(tiering.Frequent)), "tier:ARCHIVE_INSTANT_ACCESS"},
		"IT-3 small":          {off, rule(all, abort(1)), one(inTier(tiering.Frequent), sized(smallObject-1)), "-"},
	} {
		require.Equal(t, c.want, planned(t, plannerOf(t, c.versioning, c.rules), later, c.versions...), name)
	}
}

// LC-11
func TestArchivesTakeSmallObjectsIfTheBucketSaysSo(t *testing.T) {
	for to, want := range map[string]string{"GLACIER_IR": "-", "GLACIER": "transition:GLACIER", "DEEP_ARCHIVE": "transition:DEEP_ARCHIVE"} {
		p := plannerOf(t, machine.Unversioned, rule(all, move(1, to)))
		p.MinimumSize = VariesByClass
		require.Equal(t, want, planned(t, p, later, version(current, sized(1))))
	}
}
