package s3api

import (
	"errors"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/internal/uri"
	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// errLater says that a decision needs an object which the operation is about to read anyway.
// It is made then, by [guarded] or by authorizeCopy.
var errLater = errors.New("the decision waits for the object")

// subject is what the caller of a request wants to use: a bucket, or a key in it. It
// implements [authz.Facts].
type subject struct {
	q            *request
	in           contents
	key, version string
	resource     string // its ARN, if it is not in a bucket
	created      bool   // it is the object that the request makes
	later        bool   // it must not read an object: errLater

	ifMatch, ifNoneMatch string // the conditions that the operation evaluates on it

	read    bool // rec and missing are known
	rec     *machine.Record
	missing error           // why rec is nil
	source  *machine.Record // of a copy, once it is known
	upload  *machine.Upload
}

// subject returns what the request addresses.
func (q *request) subject() subject {
	s := subject{
		q: q, in: q.contents, key: q.key, version: q.query.Get("versionId"),
		created: authz.Creates(authz.ActionsOf(q.op.name, nil)),
	}
	s.ifMatch, s.ifNoneMatch = q.conditionKeys(s.created)
	return s
}

// is returns the subject with its object known.
func (s subject) is(rec *machine.Record) subject {
	s.read, s.rec = true, rec
	return s
}

// require returns nil if the caller may do all the actions.
func (s subject) require(actions ...string) error {
	if s.q.unrestricted(s.in.b) {
		return nil
	}
	facts := new(s) // only now, so that the check above allocates nothing
	for _, action := range actions {
		question := facts.question(action)
		switch ok, err := facts.allows(question); {
		case err != nil:
			return err
		case !ok && authz.AboutObject(action) && !s.created:
			return facts.refusal(facts.denial(question))
		case !ok:
			return facts.denial(question)
		}
	}
	return nil
}

// denial says why only within the account, as S3 does, and not if the reason could tell that an
// object exists.
func (s *subject) denial(question *authz.Question) error {
	e := s.q.denied()
	ofOperator := question.Caller != s.q.who
	if (ofOperator || authz.InAccount(s.q.who, s.in.b) && s.q.who.Principal != nil) && !s.read {
		e.Message = question.Sentence()
	}
	return e
}

// may reports whether the caller may do an action. What cannot be found out is not allowed.
func (s subject) may(action string) bool { return s.require(action) == nil }

func (s *subject) question(action string) *authz.Question {
	q := s.q
	_, from := q.Caller()
	return &authz.Question{
		Request: authz.Request{
			Caller: q.who, Operation: q.op.name, HTTP: q.r, Header: q.objectHeader(), Query: q.query,
			Origin: from, InProcess: q.inProcess(),
		},
		Facts: s, Bucket: s.in.b, Action: action, Key: s.key, Version: s.version, New: s.created, Resource: s.resource,
		IfMatch: s.ifMatch, IfNoneMatch: s.ifNoneMatch,
	}
}

func (s *subject) allows(question *authz.Question) (ok bool, err error) {
	question.WithoutPolicy, err = s.waivesPolicy()
	if err != nil {
		return false, err
	}
	return s.decide(question)
}

func (s *subject) decide(question *authz.Question) (bool, error) {
	unasked := *question
	answer, err := question.Decide()
	if answer == authz.AllowedByACL {
		s.q.aclRequired = true
	}
	if operator := s.q.limitedBy(); operator != nil && answer != authz.Denied {
		*question = unasked
		answer, err = s.decideForOperator(question, operator)
	}
	return answer != authz.Denied, err
}

// refusal tells that an object is not there only to who may list it.
func (s *subject) refusal(denied error) error {
	list := s.question(authz.ListBucket)
	list.Key, list.Version = "", ""
	list.Query = uri.Query{{Name: "prefix", Value: s.key}, {Name: "x-amz-request-payer", Value: s.q.query.Get("x-amz-request-payer")}}
	ok, err := s.allows(list)
	if s.later = false; ok && err == nil {
		_, err = s.Object()
	}
	switch {
	case err != nil:
		return err
	case ok && s.rec == nil:
		return s.missing
	}
	return denied
}

// Object implements [authz.Facts].
func (s *subject) Object() (*machine.Record, error) {
	if s.read {
		return s.rec, nil
	}
	if s.later {
		return nil, errLater
	}
	of := machine.Current
	if s.version != "" {
		var err error
		if of, err = s.in.parseVersion(s.version); err != nil {
			return nil, err
		}
	}
	objects := s.in.objects
	if g, ok := objects.(guarded); ok {
		objects = g.Objects
	}
	obj, err := objects.Get(s.q.ctx(), s.in.ns, s.key, machine.Window{Of: of})
	switch {
	case err == nil:
		s.read, s.rec = true, &obj.Record
	case store.Is(err, store.KindNotFound):
		s.read, s.missing, err = true, err, nil
	}
	return s.rec, err
}

// CopiedTags implements [authz.Facts].
func (s *subject) CopiedTags() ([]machine.Pair, error) {
	switch {
	case s.source != nil:
		return s.source.Tags, nil
	case s.later:
		return nil, errLater
	}
	return nil, nil
}

// Upload implements [authz.Facts].
func (s *subject) Upload() (*machine.Upload, error) {
	if s.upload != nil {
		return s.upload, nil
	}
	id, err := s.q.uploadID()
	if err == nil {
		s.upload, err = s.q.objects.Upload(s.q.ctx(), s.q.ns, s.q.key, id)
	}
	if store.Is(err, store.KindNotFound) {
		return nil, nil
	}
	return s.upload, err
}

// Document implements [authz.Facts].
func (s *subject) Document() ([]byte, error) {
	if s.q.form != nil {
		return s.q.document, nil
	}
	return s.q.readDocument(false)
}

// Block implements [authz.Facts].
func (s *subject) Block() (iam.PublicAccessBlock, error) { return s.q.effectiveBlock(s.in.b) }
