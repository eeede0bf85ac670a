package console

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server/console/backend"
	"github.com/cairn-storage/cairn/server/console/ui"
)

func (v *visit) activityPage(body any) *ui.Page {
	return &ui.Page{Title: "Activity", Tabs: v.tabs(activityTabs), Body: body}
}

func searchAudit(v *visit) (*ui.Page, error) {
	by := cmp.Or(v.query("by"), "EventName")
	value := strings.TrimSpace(v.query("value"))
	fields := []ui.Field{
		filled(choice("by", "Search by", "", option("EventName", "Operation"), option("Username", "User"), option("ResourceName", "Resource"), option("AccessKeyId", "Access key")), by),
		filled(line("value", "Equal to", ""), value),
	}
	search := v.lookUpEvents
	if v.operator {
		search = v.searchHistory
		fields = append(fields, filled(line("account", "In the account", ""), cmp.Or(v.query("account"), v.who.DisplayName)),
			toggle("errors", "Only failures", "", v.query("errors") != ""), toggle("reads", "Include reads", "", v.query("reads") != ""))
	}
	found, command, err := search(by, value)
	if err != nil {
		return v.activityPage(ui.Card{Body: []any{ui.Filter("Search", fields...), ui.Alert(v.explain(err))}}), nil
	}
	table := ui.NewTable(cmp.Or(when(found.Next != "", "Nothing so far. The next page searches further back."), "No call of the last 90 days matches."), "Call", "When", "Who", "From", "Result")
	for _, r := range found.Records {
		whole, _ := json.MarshalIndent(r, "", "  ") // it came from JSON
		table.Add(ui.More(headline(r), ui.Block("Record", string(whole))), r.Time, cmp.Or(r.Caller.UserName, lastPart(r.Caller.ARN), r.Caller.Type), r.Address,
			ui.Badge(cmp.Or(when(r.ErrorCode != "", ui.Bad), ui.Good), cmp.Or(r.ErrorCode, "ok")))
	}
	return v.activityPage(ui.Card{Body: []any{ui.Filter("Search", fields...), table, v.nextPage(found.Next), ui.Command(command)}}), nil
}

// headline names a call and what it was about.
func headline(r client.AuditRecord) string {
	var admin struct{ Path string }
	if method, _, isRoute := strings.Cut(r.Name, " /"); isRoute && json.Unmarshal(r.Parameters, &admin) == nil && admin.Path != "" {
		return method + " " + admin.Path
	}
	if len(r.Resources) > 0 {
		return r.Name + " · " + lastPart(r.Resources[0].ARN)
	}
	return r.Name
}

// searchHistory asks the admin API, which has every account.
func (v *visit) searchHistory(by, value string) (*client.AuditPage, string, error) {
	q := client.AuditQuery{
		Account: strings.TrimSpace(v.query("account")), ErrorsOnly: v.query("errors") != "", ChangesOnly: v.query("reads") == "", Next: v.query("next"),
		Name: when(by == "EventName", value), User: when(by == "Username", value), Resource: when(by == "ResourceName", value), AccessKey: when(by == "AccessKeyId", value),
	}
	found, err := v.Admin.SearchAudit(v.ctx, q)
	return found, sh("cairn audit", flag("--account", q.Account), flag("--name", q.Name), flag("--user", q.User), flag("--resource", q.Resource),
		flag("--access-key", q.AccessKey), flag("--errors", q.ErrorsOnly), flag("--changes", q.ChangesOnly)), err
}

// lookUpEvents asks CloudTrail, which takes one attribute. Without one, it leaves out the reads.
func (v *visit) lookUpEvents(by, value string) (*client.AuditPage, string, error) {
	if value == "" {
		by, value = "ReadOnly", "false"
	}
	request := struct {
		LookupAttributes []map[string]string
		NextToken        string `json:",omitempty"`
	}{[]map[string]string{{"AttributeKey": by, "AttributeValue": value}}, v.query("next")}
	var result struct {
		Events    []struct{ CloudTrailEvent string }
		NextToken string
	}
	err := v.CloudTrail(v.ctx, "LookupEvents", request, &result)
	found := &client.AuditPage{Records: make([]client.AuditRecord, len(result.Events)), Next: result.NextToken}
	for i, e := range result.Events {
		err = cmp.Or(err, json.Unmarshal([]byte(e.CloudTrailEvent), &found.Records[i]))
	}
	return found, sh("aws cloudtrail lookup-events --lookup-attributes", cliJSON(request.LookupAttributes)), err
}

var comparisons = map[string]string{"GreaterThanThreshold": ">", "GreaterThanOrEqualToThreshold": "≥", "LessThanThreshold": "<", "LessThanOrEqualToThreshold": "≤"}

func listAlarms(v *visit) (*ui.Page, error) {
	return v.activityPage(v.cards(card{load: func() (any, error) {
		var result struct {
			Alarms []struct {
				AlarmName, StateValue, StateReason, Namespace, MetricName, Statistic, ComparisonOperator string
				Threshold                                                                                float64
				StateUpdatedTimestamp                                                                    time.Time
			} `xml:"MetricAlarms>member"`
			NextToken string
		}
		err := v.Query(v.ctx, backend.CloudWatch, "DescribeAlarms", backend.Params{"NextToken": v.query("next")}, &result)
		table := ui.NewTable([]any{
			ui.P("No alarms yet. An alarm watches a metric of a bucket, volume or filesystem, and notifies a target. For example:"),
			ui.Command("aws cloudwatch put-metric-alarm --alarm-name large --namespace AWS/S3 --metric-name BucketSizeBytes \\\n" +
				"  --dimensions Name=BucketName,Value=BUCKET Name=StorageType,Value=StandardStorage --statistic Maximum \\\n" +
				"  --period 86400 --evaluation-periods 1 --threshold 1e12 --comparison-operator GreaterThanThreshold"),
		}, "Alarm", "State", "Since", "Condition")
		for _, a := range result.Alarms {
			table.Add([]any{a.AlarmName, ui.Muted(a.StateReason)}, badge(a.StateValue), a.StateUpdatedTimestamp,
				[]any{fmt.Sprintf("%s of %s %s %g", a.Statistic, a.MetricName, comparisons[a.ComparisonOperator], a.Threshold), ui.Muted(a.Namespace)})
		}
		return []any{table, v.nextPage(result.NextToken)}, err
	}})), nil
}

func showTrace(v *visit) (*ui.Page, error) {
	q := client.TraceQuery{Match: v.query("match"), ErrorsOnly: v.query("errors") != ""}
	trace, err := v.Admin.Trace(v.ctx, q)
	if err != nil {
		return nil, err
	}
	table := ui.NewTable("Waiting for requests to S3 and the other AWS APIs. Nodes record them only while this page is open.", "Request", "Time", "Status", "Account", "Node", ">Bytes", ">Took")
	for _, r := range trace.Requests[:min(len(trace.Requests), pageRows)] {
		tone := cmp.Or(when(r.Status >= 500, ui.Bad), when(r.Status >= 400, ui.Warning), ui.Good)
		table.Add([]any{r.Service + ":" + r.Operation, ui.Muted(r.Resource)}, r.Time.Format("15:04:05.000"), []any{ui.Badge(tone, fmt.Sprint(r.Status)), ui.Muted(r.Error)},
			[]any{r.Account, ui.Muted(r.Address)}, r.Node, ui.Bytes(r.Received+r.Sent), ui.Seconds(r.Duration))
	}
	page := v.activityPage(ui.Card{Body: []any{
		ui.Filter("Filter", filled(line("match", "Part of an operation or key", ""), q.Match), toggle("errors", "Only failures", "", q.ErrorsOnly)),
		when(len(trace.Silent) > 0, ui.Note(ui.Warning, "No requests from "+strings.Join(trace.Silent, ", ")+": no response.")),
		table, ui.Command(sh("cairn trace", flag("--match", q.Match), flag("--errors", q.ErrorsOnly))),
	}})
	page.Refresh = time.Second
	return page, nil
}
