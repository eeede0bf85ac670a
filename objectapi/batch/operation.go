package batch

import (
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// DeleteFunction is the one function that a LambdaInvoke can name. AWS has no operation that
// deletes, and its tools send none that they do not know; there too it is done by a function.
const DeleteFunction = "arn:cairn:lambda:::function:delete"

// Operation is what a job does with each object. One field is set.
type Operation struct {
	Delete        *deletion    `xml:"LambdaInvoke" json:",omitempty"`
	Copy          *copying     `xml:"S3PutObjectCopy" json:",omitempty"`
	PutTagging    *tagging     `xml:"S3PutObjectTagging" json:",omitempty"`
	DeleteTagging *untagging   `xml:"S3DeleteObjectTagging" json:",omitempty"`
	Restore       *restoring   `xml:"S3InitiateRestoreObject" json:",omitempty"`
	LegalHold     *holding     `xml:"S3PutObjectLegalHold" json:",omitempty"`
	Retention     *retaining   `xml:"S3PutObjectRetention" json:",omitempty"`
	Replicate     *replicating `xml:"S3ReplicateObject" json:",omitempty"`
}

// action is one kind of operation.
type action interface {
	// check refuses what would fail for every object.
	check() error
	// request returns what does it to the object of a task.
	request(t task) s3client.Request
}

// actions returns those that are set, by their names.
func (o *Operation) actions() map[string]action {
	set := map[string]action{}
	add := func(name string, a action, isSet bool) {
		if isSet {
			set[name] = a
		}
	}
	add("LambdaInvoke", o.Delete, o.Delete != nil)
	add("S3PutObjectCopy", o.Copy, o.Copy != nil)
	add("S3PutObjectTagging", o.PutTagging, o.PutTagging != nil)
	add("S3DeleteObjectTagging", o.DeleteTagging, o.DeleteTagging != nil)
	add("S3InitiateRestoreObject", o.Restore, o.Restore != nil)
	add("S3PutObjectLegalHold", o.LegalHold, o.LegalHold != nil)
	add("S3PutObjectRetention", o.Retention, o.Retention != nil)
	add("S3ReplicateObject", o.Replicate, o.Replicate != nil)
	return set
}

// action returns the action of an operation that was checked.
func (o *Operation) action() (name string, a action) {
	for name, a = range o.actions() {
	}
	return name, a
}

func (o *Operation) check() error {
	if len(o.actions()) != 1 {
		return badRequest("A job must have exactly one operation.")
	}
	_, a := o.action()
	return a.check()
}

// on returns a request for a subresource ("": none) of the task's object.
func (t task) on(method, subresource string, doc []byte) s3client.Request {
	r := s3client.Request{Method: method, Bucket: t.bucket, Key: t.key, Query: url.Values{}, Header: http.Header{}, Document: doc}
	if subresource != "" {
		r.Query.Set(subresource, "")
	}
	if t.version != "" {
		r.Query.Set("versionId", t.version)
	}
	return r
}

// document returns the XML of strings, numbers and times that were read from XML.
func document(root string, v any) []byte {
	doc, _ := s3xml.Marshal(root, v) // nothing of those can fail
	return doc
}

type deletion struct {
	FunctionArn string `xml:"FunctionArn"`
}

func (d *deletion) check() error {
	if d.FunctionArn != DeleteFunction {
		return badRequest("The only function is %s, which deletes each object.", DeleteFunction)
	}
	return nil
}

func (*deletion) request(t task) s3client.Request { return t.on(http.MethodDelete, "", nil) }

type tag struct {
	Key   string `xml:"Key"`
	Value string `xml:"Value"`
}

type tagging struct {
	Tags []tag `xml:"TagSet>member"`
}

func (g *tagging) check() error { return checkTags(g.Tags) }

func checkTags(tags []tag) error {
	if len(tags) > 10 {
		return badRequest("An object can have at most 10 tags.")
	}
	return nil
}

func (g *tagging) request(t task) s3client.Request {
	var doc struct {
		TagSet struct{ Tag []tag }
	}
	doc.TagSet.Tag = g.Tags
	return t.on(http.MethodPut, "tagging", document("Tagging", doc))
}

type untagging struct{}

func (*untagging) check() error                    { return nil }
func (*untagging) request(t task) s3client.Request { return t.on(http.MethodDelete, "tagging", nil) }

type replicating struct{}

func (*replicating) check() error { return nil }
func (*replicating) request(t task) s3client.Request {
	return t.on(http.MethodPost, "replication", nil)
}

type restoring struct {
	Days int    `xml:"ExpirationInDays,omitempty"` // none for the archives of INTELLIGENT_TIERING
	Tier string `xml:"GlacierJobTier,omitempty"`
}

var tiers = map[string]string{"": "Standard", "STANDARD": "Standard", "BULK": "Bulk"}

func (r *restoring) check() error {
	if r.Days < 0 || tiers[r.Tier] == "" {
		return badRequest("ExpirationInDays cannot be negative, and GlacierJobTier is STANDARD or BULK.")
	}
	return nil
}

func (r *restoring) request(t task) s3client.Request {
	return t.on(http.MethodPost, "restore", document("RestoreRequest", struct {
		Days int    `xml:"Days,omitempty"`
		Tier string `xml:"GlacierJobParameters>Tier"`
	}{r.Days, tiers[r.Tier]}))
}

type holding struct {
	LegalHold struct {
		Status string `xml:"Status"`
	} `xml:"LegalHold"`
}

func (h *holding) check() error { return oneOf("Status", h.LegalHold.Status, "ON", "OFF") }

func (h *holding) request(t task) s3client.Request {
	return t.on(http.MethodPut, "legal-hold", document("LegalHold", h.LegalHold))
}

type retaining struct {
	Bypass    bool `xml:"BypassGovernanceRetention"`
	Retention struct {
		Until *time.Time `xml:"RetainUntilDate"`
		Mode  string     `xml:"Mode,omitempty"`
	} `xml:"Retention"`
}

func (r *retaining) check() error { return checkRetention(r.Retention.Mode, r.Retention.Until) }

func checkRetention(mode string, until *time.Time) error {
	if (mode == "") != (until == nil) {
		return badRequest("A retention needs both a mode and a date.")
	}
	return oneOf("The mode of a retention", mode, "", "GOVERNANCE", "COMPLIANCE")
}

func (r *retaining) request(t task) s3client.Request {
	req := t.on(http.MethodPut, "retention", document("Retention", r.Retention))
	if r.Bypass {
		req.Header.Set("X-Amz-Bypass-Governance-Retention", "true")
	}
	return req
}

func oneOf(what, value string, allowed ...string) error {
	if !slices.Contains(allowed, value) {
		return badRequest("%s cannot be %q.", what, value)
	}
	return nil
}
