package cloudtrail

import (
	"time"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/query"
	"github.com/cairn-storage/cairn/account/audit/trail"
)

func (s *Service) startLogging(q *access.Request, in *nameInput) (*query.None, error) {
	return nil, s.change(q, in.Name, noKeys, func(t *trail.Trail) error {
		t.Start(s.cfg.Now())
		return nil
	})
}

func (s *Service) stopLogging(q *access.Request, in *nameInput) (*query.None, error) {
	return nil, s.change(q, in.Name, noKeys, func(t *trail.Trail) error {
		t.Stop(s.cfg.Now())
		return nil
	})
}

type statusOutput struct {
	IsLogging                                      bool
	StartLoggingTime, StopLoggingTime              time.Time
	LatestDeliveryTime, LatestDigestDeliveryTime   time.Time
	LatestDeliveryError, LatestDigestDeliveryError string
}

func (s *Service) getTrailStatus(q *access.Request, in *nameInput) (*statusOutput, error) {
	t, err := s.find(q, in.Name, noKeys())
	if err != nil {
		return nil, err
	}
	st, err := s.deliverer.Load().Status(q.Context(), t)
	return &statusOutput{t.Logging, t.Started, t.Stopped, st.Logs.Delivered, st.Digests.Delivered, st.Logs.Error, st.Digests.Error}, err
}

type selectorLists struct {
	EventSelectors         []trail.Selector         `json:",omitempty" members:"known"`
	AdvancedEventSelectors []trail.AdvancedSelector `json:",omitempty" members:"known"`
}

type trailNameInput struct {
	TrailName string `valid:"required"`
}

type selectorsInput struct {
	trailNameInput
	selectorLists
}

type selectorsOutput struct {
	TrailARN string
	selectorLists
}

func (s *Service) selectorsOf(t *trail.Trail) *selectorsOutput {
	out := &selectorsOutput{t.ARN(s.cfg.Region), selectorLists{t.Selectors, t.Advanced}}
	if len(t.Selectors)+len(t.Advanced) == 0 {
		out.EventSelectors = []trail.Selector{trail.DefaultSelector()}
	}
	return out
}

func (s *Service) putEventSelectors(q *access.Request, in *selectorsInput) (out *selectorsOutput, err error) {
	err = s.change(q, in.TrailName, noKeys, func(t *trail.Trail) error {
		if err := t.Select(in.EventSelectors, in.AdvancedEventSelectors); err != nil {
			return refuse("InvalidEventSelectors", "The selectors are not valid: %v.", err)
		}
		out = s.selectorsOf(t)
		return nil
	})
	return out, err
}

func (s *Service) getEventSelectors(q *access.Request, in *trailNameInput) (*selectorsOutput, error) {
	t, err := s.find(q, in.TrailName, noKeys())
	if err != nil {
		return nil, err
	}
	return s.selectorsOf(t), nil
}

// getInsightSelectors answers as AWS does for a trail without Insights, which Cairn does not offer.
// Tools ask it of every trail.
func (s *Service) getInsightSelectors(q *access.Request, in *trailNameInput) (*query.None, error) {
	if _, err := s.find(q, in.TrailName, noKeys()); err != nil {
		return nil, err
	}
	return nil, refuse("InsightNotEnabled", "Trail %s does not have Insights enabled.", in.TrailName)
}

type keysInput struct{ StartTime, EndTime time.Time }

type publicKey struct {
	Value                              []byte
	Fingerprint                        string
	ValidityStartTime, ValidityEndTime time.Time
}

type keysOutput struct{ PublicKeyList []publicKey }

// listPublicKeys answers for any span of time: a cluster has one key, which does not expire. Its
// validity is said to end a year from now.
func (s *Service) listPublicKeys(q *access.Request, in *keysInput) (*keysOutput, error) {
	if err := authorize(q); err != nil {
		return nil, err
	}
	if err := checkSpan(in.StartTime, in.EndTime); err != nil {
		return nil, err
	}
	keys, err := s.trails.PublicKeys(q.Context())
	out := &keysOutput{}
	for _, k := range keys {
		out.PublicKeyList = append(out.PublicKeyList, publicKey{k.DER, k.Fingerprint(), k.Created, s.cfg.Now().AddDate(1, 0, 0)})
	}
	return out, err
}

func checkSpan(start, end time.Time) error {
	if !end.IsZero() && start.After(end) {
		return refuse("InvalidTimeRange", "The start time is after the end time.")
	}
	return nil
}
