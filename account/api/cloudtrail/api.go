package cloudtrail

import (
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/jsonrpc"
	"github.com/cairn-storage/cairn/account/api/access/query"
	"github.com/cairn-storage/cairn/account/audit/trail"
	"github.com/cairn-storage/cairn/account/iam"
)

// api is the one table of what is offered.
// Source: https://docs.aws.amazon.com/awscloudtrail/latest/APIReference/API_Operations.html
func (s *Service) api() *jsonrpc.API {
	return &jsonrpc.API{Target: "CloudTrail_20131101", Version: "1.1", Operations: map[string]query.Operation{
		"LookupEvents":      query.Op(s.lookupEvents),
		"ListPublicKeys":    query.Op(s.listPublicKeys),
		"CreateTrail":       query.Op(s.createTrail),
		"UpdateTrail":       query.Op(s.updateTrail),
		"DeleteTrail":       query.Op(s.deleteTrail),
		"GetTrail":          query.Op(s.getTrail),
		"DescribeTrails":    query.Op(s.describeTrails),
		"ListTrails":        query.Op(s.listTrails),
		"StartLogging":      query.Op(s.startLogging),
		"StopLogging":       query.Op(s.stopLogging),
		"GetTrailStatus":    query.Op(s.getTrailStatus),
		"PutEventSelectors": query.Op(s.putEventSelectors),
		"GetEventSelectors": query.Op(s.getEventSelectors),
		"AddTags":           query.Op(s.addTags),
		"RemoveTags":        query.Op(s.removeTags),
		"ListTags":          query.Op(s.listTags),

		"GetInsightSelectors": query.Op(s.getInsightSelectors),
	}}
}

// Handler returns CloudTrail's API. It may be served after [Service.DeliverBy].
func (s *Service) Handler() http.Handler {
	api := s.api()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { s.gate.Serve(w, r, nil, api.Answer) })
}

// refuse returns one of CloudTrail's exceptions.
func refuse(exception, format string, args ...any) error {
	return access.Errorf(http.StatusBadRequest, exception+"Exception", format, args...)
}

// authorize asks for the request's own action on something that is no trail.
func authorize(q *access.Request) error {
	return q.Authorize(iam.Request{Action: Name + ":" + q.Operation, Resource: "*"})
}

// authorizeOn asks for an action on a trail, with its tags and further keys.
func (s *Service) authorizeOn(q *access.Request, action string, t *trail.Trail, keys iam.Keys) error {
	keys.ResourceTags(t.Tags)
	return q.Authorize(iam.Request{Action: Name + ":" + action, Resource: t.ARN(s.cfg.Region), Keys: keys})
}

var (
	trailName = regexp.MustCompile(`^[A-Za-z0-9]+([._-][A-Za-z0-9]+)*$`)
	ipAddress = regexp.MustCompile(`^\d+\.\d+\.\d+\.\d+$`)
)

func checkName(name string) error {
	if len(name) < 3 || len(name) > 128 || !trailName.MatchString(name) || ipAddress.MatchString(name) {
		return refuse("InvalidTrailName", "A trail name must have 3 to 128 letters and digits, with single periods, underscores or dashes between them, and must not be an IP address.")
	}
	return nil
}

// named returns a trail of the caller's account that has nothing but the name that was asked for,
// which may be given as an ARN.
func (s *Service) named(q *access.Request, name string) (*trail.Trail, error) {
	t := &trail.Trail{Owner: q.Who.CanonicalID}
	if strings.HasPrefix(name, "arn:") {
		short, mine := strings.CutPrefix(name, t.ARN(s.cfg.Region))
		if parts := strings.SplitN(name, ":", 6); len(parts) < 6 || parts[2] != Name || !strings.HasPrefix(parts[5], "trail/") {
			return nil, refuse("CloudTrailARNInvalid", "%.200q is not the ARN of a trail.", name)
		} else if !mine {
			return nil, notFound(q, name)
		}
		name = short
	}
	t.Name = name
	return t, checkName(name)
}

func notFound(q *access.Request, name string) error {
	exception := "TrailNotFound"
	if strings.HasSuffix(q.Operation, "Tags") {
		exception = "ResourceNotFound"
	}
	return refuse(exception, "Unknown trail: %.256s for the user: %s", name, q.Who.AccountID())
}

func indexOf(all []trail.Trail, name string) int {
	return slices.IndexFunc(all, func(t trail.Trail) bool { return t.Name == name && t.Deleted.IsZero() })
}

// pick returns one of an account's trails if the request may have it. Who may not does not learn
// whether it exists.
func (s *Service) pick(q *access.Request, all []trail.Trail, name string, keys iam.Keys) (*trail.Trail, error) {
	t, err := s.named(q, name)
	if err != nil {
		return nil, err
	}
	i := indexOf(all, t.Name)
	if i >= 0 {
		t = &all[i]
	}
	if err := s.authorizeOn(q, q.Operation, t, keys); err != nil {
		return nil, err
	}
	if i < 0 {
		return nil, notFound(q, t.ARN(s.cfg.Region))
	}
	return t, nil
}

// find reads a trail and authorizes the request on it.
func (s *Service) find(q *access.Request, name string, keys iam.Keys) (*trail.Trail, error) {
	all, err := s.trails.Read(q.Context(), q.Who.AccountID())
	if err != nil {
		return nil, err
	}
	return s.pick(q, all, name, keys)
}

// change authorizes the request on a trail as it is when f changes it. f may be called several times.
func (s *Service) change(q *access.Request, name string, keys func() iam.Keys, f func(*trail.Trail) error) error {
	if _, err := s.find(q, name, keys()); err != nil { // or a refused call would write to the registry
		return err
	}
	return s.trails.Change(q.Context(), q.Who.AccountID(), func(all []trail.Trail) ([]trail.Trail, error) {
		t, err := s.pick(q, all, name, keys())
		if err != nil {
			return nil, err
		}
		return all, f(t)
	})
}

func noKeys() iam.Keys { return iam.Keys{} }
