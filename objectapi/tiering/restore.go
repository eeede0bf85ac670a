package tiering

import (
	"cmp"
	"encoding/xml"
	"time"

	"github.com/cairn-storage/cairn/objectapi/calendar"
	"github.com/cairn-storage/cairn/objectapi/class"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

// Speed is what S3 calls the tier of a restore. Numbers are stored.
type Speed uint8

// The speeds, from slow to fast.
const (
	Bulk Speed = iota + 1
	Standard
	Expedited
)

var speeds = map[string]Speed{"Bulk": Bulk, "Standard": Standard, "Expedited": Expedited}

// StandardTime is how long a Standard restore from GLACIER takes at AWS.
const StandardTime = 3 * time.Hour

// times has how long restores take at AWS, by the class that an archive is like.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/restoring-objects-retrieval-options.html
var times = map[string]map[Speed]time.Duration{
	class.Glacier:     {Expedited: time.Minute, Standard: StandardTime, Bulk: 5 * time.Hour},
	class.DeepArchive: {Standard: 12 * time.Hour, Bulk: 48 * time.Hour},
}

// Pace says how long restores take and last.
type Pace struct {
	Day calendar.Day
	// Standard takes the place of [StandardTime]; the other times change in proportion.
	// All are shortened as the day is.
	Standard time.Duration
}

func (p Pace) scale(atAWS time.Duration) time.Duration {
	return p.Day.Scale(time.Duration(float64(atAWS) * float64(p.Standard) / float64(StandardTime)))
}

// Request is the body of RestoreObject.
type Request struct {
	Days *int32
	Job  struct{ Tier string } `xml:"GlacierJobParameters"`
	Tier string

	// These belong to restores that run a query, which are not offered.
	Type             string
	Description      string
	SelectParameters *unread
	OutputLocation   *unread
}

// unread is an element whose contents do not matter.
type unread struct{}

// UnmarshalXML implements [xml.Unmarshaler].
func (*unread) UnmarshalXML(d *xml.Decoder, _ xml.StartElement) error { return d.Skip() }

// archive returns the class that the place of a version of that storage class is
// like, if it takes a restore to read from there, else "".
func (s State) archive(storageClass string) string {
	if storageClass == class.IntelligentTiering {
		storageClass = s.Tier.Like()
	}
	if storageClass == class.Glacier || storageClass == class.DeepArchive {
		return storageClass
	}
	return ""
}

// Ongoing reports whether the restore has been asked for and is not ready at now.
func (r Restore) Ongoing(now time.Time) bool { return r.Speed != 0 && store.TimeOf(now) < r.Ready }

// Open reports whether the restore lets the version be read at now.
func (r Restore) Open(now time.Time) bool {
	at := store.TimeOf(now)
	return r.Speed != 0 && at >= r.Ready && (r.Expires == 0 || at < r.Expires)
}

// Closed reports whether a version of that storage class cannot be read at now.
func (s State) Closed(storageClass string, now time.Time) bool {
	return s.archive(storageClass) != "" && !s.Restore.Open(now)
}

// Request returns the state of a version of that storage class after a request to
// restore it at now. Errors are [s3err.Error]s.
func (s State) Request(storageClass string, r *Request, now time.Time, pace Pace) (State, error) {
	speed, err := r.speed()
	if err != nil {
		return s, err
	}
	archive, tiered := s.archive(storageClass), storageClass == class.IntelligentTiering
	wait, offered := times[archive][speed]
	ready := store.TimeOf(now.Add(pace.scale(wait)))
	switch {
	case archive == "", tiered && s.Restore.Open(now):
		return s, s3err.New(s3err.ObjectAlreadyInActiveTier)
	case tiered && r.Days != nil:
		return s, s3err.Msg(s3err.InvalidArgument, "Days cannot be given for an object in INTELLIGENT_TIERING: its restore does not expire.")
	case !tiered && r.Days == nil:
		return s, s3err.Msg(s3err.MalformedXML, "Days must be given for an object in "+storageClass+".")
	case !offered:
		return s, s3err.Msg(s3err.InvalidArgument, "There are no Expedited restores from a deep archive; use Standard or Bulk.")
	case s.Restore.Ongoing(now) && speed <= s.Restore.Speed:
		return s, s3err.New(s3err.RestoreAlreadyInProgress)
	case s.Restore.Ongoing(now):
		s.Restore.Speed, s.Restore.Ready = speed, min(s.Restore.Ready, ready)
	case !s.Restore.Open(now):
		s.Restore = Restore{Speed: speed, Ready: ready}
	}
	if !tiered {
		from := max(s.Restore.Ready, store.TimeOf(now))
		s.Restore.Expires = store.TimeOf(pace.Day.After(from.Std(), int(*r.Days)))
	}
	return s, nil
}

// speed checks what can be wrong with a request whatever the object, and returns
// its speed.
func (r *Request) speed() (Speed, error) {
	speed, ok := speeds[cmp.Or(r.Job.Tier, r.Tier, "Standard")]
	switch {
	case r.Type != "" || r.SelectParameters != nil || r.OutputLocation != nil:
		return 0, s3err.Msg(s3err.NotImplemented, "A restore cannot run a query or write elsewhere; restore the object, then use SelectObjectContent.")
	case r.Job.Tier != "" && r.Tier != "" && r.Job.Tier != r.Tier:
		return 0, s3err.Msg(s3err.MalformedXML, "Tier and the Tier of GlacierJobParameters differ. Give only one.")
	case !ok:
		return 0, s3err.Msg(s3err.MalformedXML, "The Tier of a restore must be Expedited, Standard or Bulk.")
	case r.Days != nil && *r.Days < 1:
		return 0, s3err.Msg(s3err.InvalidArgument, "Days must be a positive integer.")
	}
	return speed, nil
}

// Due returns when [State.Advance] is to be called; zero if never.
func (s State) Due() store.Time {
	if s.Restore.Announced {
		return s.Restore.Expires
	}
	return s.Restore.Ready
}

// Advance returns the state that follows when a restore is due, and whether the
// restore is thereby completed; else it has expired. A version in INTELLIGENT_TIERING
// is then in the first tier, to which the caller moves its data.
func (s State) Advance() (_ State, completed bool) {
	switch {
	case s.Restore.Announced:
		return State{}, false
	case s.Restore.Expires == 0:
		return State{Accessed: max(s.Accessed, s.Restore.Ready)}, true
	}
	s.Restore.Announced = true
	return s, true
}
