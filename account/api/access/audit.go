package access

import (
	"cmp"
	"net/http"
	"net/url"
	"strings"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/caller"
)

// dataEvents are the operations that CloudTrail counts as such, with the type of their resources.
var dataEvents = map[string]string{
	"ebs:GetSnapshotBlock": audit.TypeSnapshot, "ebs:PutSnapshotBlock": audit.TypeSnapshot,
	"ebs:ListSnapshotBlocks": audit.TypeSnapshot, "ebs:ListChangedBlocks": audit.TypeSnapshot,
	"monitoring:PutMetricData": audit.TypeMetric, "monitoring:GetMetricData": audit.TypeMetric,
}

// secretless are the services whose messages hold no secret but under well-known names. They decode
// them by hand, and are recorded from the wire.
var secretless = map[string]bool{"ec2": true, "ebs": true, "elasticfilesystem": true}

// record gives a request and its answer to the recorder of its context, if it has one.
func (g *Gate) record(q *Request, a *Reply) {
	recorder, c := audit.From(q.Context()), &q.Call
	if recorder == nil || caller.IsDryRun(q.Context()) {
		return
	}
	c.Service, c.Name, c.Who, c.RequestID = g.cfg.Service, cmp.Or(a.Operation, q.Operation), q.Who, q.ID
	if kind, ok := dataEvents[c.Service+":"+c.Name]; ok {
		if c.Data = true; q.Who == nil {
			return
		}
		if len(c.Resources) == 0 {
			c.Resources = []audit.Resource{{Type: kind}}
		}
	}
	c.Over(q.Request)
	c.ReadOnly = audit.Reads(c.Name)
	known := q.Who != nil || c.Caller != nil
	if a.Status >= http.StatusMultipleChoices {
		code, message := a.refusal()
		// What is said of a bad signature may quote the request, with its token.
		if c.ErrorCode = code; known {
			c.ErrorMessage = message
		}
	}
	switch {
	case !known:
	case !secretless[c.Service]:
		c.Input, c.Output = q.Input, q.Output
	case c.Data:
		c.Input = q.parameters(nil)
	case c.ReadOnly:
		c.Input = q.parameters(q.Body)
	default:
		c.Input, c.Output = q.parameters(q.Body), audit.Document(a.Body)
	}
	recorder.Record(q.Context(), c)
}

// parameters returns those of the path, the query and a body, which is a form or JSON.
func (q *Request) parameters(body []byte) map[string]any {
	all := audit.Document(body)
	put := func(name, value string) {
		if name != "" && name != "Action" && name != "Version" && !strings.HasPrefix(name, "X-Amz-") {
			all[strings.ToLower(name[:1])+name[1:]] = value
		}
	}
	if q.Path != "/" {
		all["path"] = q.Path
	} else if form, _ := url.ParseQuery(string(body)); len(all) == 0 { // what is malformed is left out
		for name := range form {
			put(name, form.Get(name))
		}
	}
	for _, p := range q.Query {
		put(p.Name, p.Value)
	}
	return all
}

// refusal reads the code and the message of an error as a client of any of AWS's protocols does.
func (a *Reply) refusal() (code, message string) {
	doc := audit.Document(a.Body)
	for _, name := range []string{"errors", "error", "Error"} {
		if inner, ok := doc[name].(map[string]any); ok {
			doc = inner
		}
	}
	text := func(name string) string {
		s, _ := doc[name].(string)
		return s
	}
	return cmp.Or(a.Header["x-amzn-errortype"], text("__type"), text("Code"), http.StatusText(a.Status)), cmp.Or(text("message"), text("Message"))
}
