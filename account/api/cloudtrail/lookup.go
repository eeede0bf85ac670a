package cloudtrail

import (
	"context"
	"encoding/json"
	"strconv"
	"time"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/audit/history"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/store"
)

// maxEvents is how many a page has at most (CT-2).
const maxEvents = 50

type attribute struct {
	AttributeKey   string `valid:"required"`
	AttributeValue string `valid:"required,max=2000"`
}

type lookupInput struct {
	LookupAttributes         []attribute
	StartTime, EndTime       time.Time
	EventCategory, NextToken string
	MaxResults               *int
}

type resource struct{ ResourceType, ResourceName string }

type event struct {
	EventId, EventName, EventSource, ReadOnly, AccessKeyId, Username string

	EventTime       time.Time
	Resources       []resource
	CloudTrailEvent string
}

type lookupOutput struct {
	Events    []event
	NextToken string
}

func (in *lookupInput) filter() (f history.Filter, err error) {
	f.Since, f.Until = in.StartTime, in.EndTime
	texts := map[string]*string{
		"EventId": &f.ID, "EventName": &f.Name, "EventSource": &f.Source, "Username": &f.User,
		"AccessKeyId": &f.AccessKey, "ResourceType": &f.ResourceType, "ResourceName": &f.Resource,
	}
	for i, a := range in.LookupAttributes {
		switch text := texts[a.AttributeKey]; {
		case i > 0:
			return f, refuse("InvalidLookupAttributes", "Only one attribute can be looked up at a time.")
		case text != nil:
			*text = a.AttributeValue
		case a.AttributeKey == "ReadOnly" && (a.AttributeValue == "true" || a.AttributeValue == "false"):
			f.ReadOnly = new(a.AttributeValue == "true")
		default:
			return f, refuse("InvalidLookupAttributes", "%.64q is not an event attribute, or cannot have that value.", a.AttributeKey)
		}
	}
	if in.EventCategory != "" {
		return f, refuse("InvalidEventCategory", "Cairn does not support Insights events. Omit the category.")
	}
	return f, checkSpan(f.Since, f.Until)
}

// Confine limits a search to what a reader of the root account may learn of the other accounts.
func (s *Service) Confine(ctx context.Context, f *history.Filter, reader iam.AdminAccess, from *iam.Origin) error {
	if !reader.EveryAccount {
		f.Confined = true
		return nil
	}
	open, err := s.cfg.IAM.OpenAccounts(ctx, reader.Acting, "cloudtrail:LookupEvents", from)
	f.Open = open
	f.Confined = open != nil
	return err
}

func (s *Service) lookupEvents(q *access.Request, in *lookupInput) (*lookupOutput, error) {
	if err := authorize(q); err != nil {
		return nil, err
	}
	f, err := in.filter()
	if err != nil {
		return nil, err
	}
	if q.Who.DisplayName == iam.RootAccount { // its history has the admin API's calls about all accounts
		access, _ := q.Who.AdminAccess(q.Origin, iam.ActionRead) // a refusal reaches none
		if err := s.Confine(q.Context(), &f, access, q.Origin); err != nil {
			return nil, err
		}
	}
	limit := maxEvents
	if set(&limit, in.MaxResults); limit < 1 || limit > maxEvents {
		return nil, refuse("InvalidMaxResults", "MaxResults must be from 1 to %d.", maxEvents)
	}
	page, err := s.Search(q.Context(), q.Who.AccountID(), f, in.NextToken, limit)
	if store.Is(err, store.KindInvalid) {
		return nil, refuse("InvalidNextToken", "The pagination token is not valid.")
	}
	out := &lookupOutput{NextToken: page.Next}
	for i := range page.Records {
		out.Events = append(out.Events, eventOf(&page.Records[i]))
	}
	return out, err
}

func eventOf(r *audit.Record) event {
	text, _ := json.Marshal(r) // it was read from JSON
	e := event{
		EventId: r.ID, EventName: r.Name, EventSource: r.Source, ReadOnly: strconv.FormatBool(r.ReadOnly),
		AccessKeyId: r.Caller.AccessKey, Username: history.User(r), EventTime: r.Time, CloudTrailEvent: string(text),
	}
	for _, res := range r.Resources {
		e.Resources = append(e.Resources, resource{res.Type, history.ShortName(res.ARN)})
	}
	return e
}
