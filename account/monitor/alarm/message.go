package alarm

import (
	"context"
	"encoding/binary"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
	"uuid"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/monitor/metric"
)

const (
	timeFormat = "2006-01-02T15:04:05.000-0700"
	// maxQueued bounds the messages that wait for a target.
	maxQueued = 1000
	// maxSubject is SNS's limit, in bytes.
	maxSubject = 99
)

// Targets are the places outside the cluster that accounts have, by their names.
type Targets interface {
	// Check returns [store.KindInvalid], with a sentence as its cause, unless the owner has a
	// target of that name that takes messages.
	Check(ctx context.Context, owner, name string) error
	// Send returns nil when the target has acknowledged the message, and soon after ctx ends.
	// After an error it may have arrived. Errors hold no secrets.
	Send(ctx context.Context, owner, name string, m *Message) error
}

// Message tells of a change of state.
type Message struct {
	ID      string // a UUID; the same whenever it is sent again
	Alarm   string // its name
	Subject string // ASCII
	Body    string // JSON, as CloudWatch publishes it to SNS
}

// waiting is the row of a message.
type waiting struct {
	Message
	Action   string
	Queued   time.Time
	Reserved time.Time `json:",omitzero"` // until when nobody else sends it; zero: it was never tried
}

// queue is the messages for a target.
type queue struct{ owner, target string }

func (q queue) prefix() []byte { return []byte("m" + q.target + "\x00") }

// actionForm is that of S3's destinations: region and account may be left out.
var actionForm = regexp.MustCompile(`^arn:aws:sns:([a-z0-9-]{0,64}):([0-9]{12}|):([A-Za-z0-9_.-]{1,80})$`)

func (b *Book) checkAction(ctx context.Context, owner, action string) error {
	m, account := actionForm.FindStringSubmatch(action), iam.AccountID(owner)
	if m == nil || m[1] != "" && m[1] != b.cfg.Region || m[2] != "" && m[2] != account {
		return metric.Invalid("The action %.200q is not arn:aws:sns:%s:%s:TARGET, which names a target of the account.", action, b.cfg.Region, account)
	}
	return b.cfg.Targets.Check(ctx, owner, m[3])
}

// act queues the messages of the state that an alarm has just got.
func (c *Change) act(a *Alarm, was State) {
	if !*a.ActionsEnabled {
		return
	}
	for i, action := range slices.Compact(slices.Sorted(slices.Values(a.Actions(a.StateValue)))) {
		q := queue{c.owner, action[strings.LastIndexByte(action, ':')+1:]}
		w := &waiting{Message: c.message(a, was), Action: action, Queued: c.now}
		if c.ledger.Queued[q.target] >= maxQueued {
			c.acted(w, fmt.Sprintf("%d messages wait for the target; this one is dropped", maxQueued))
			c.book.cfg.Messages.WithLabelValues("dropped").Inc()
			continue
		}
		c.ledger.Queued[q.target]++
		c.put(append(binary.BigEndian.AppendUint64(q.prefix(), c.ledger.Events), byte(i)), w)
		c.queued = append(c.queued, q)
	}
}

// acted records what has become of a message; trouble is empty if it was delivered.
func (c *Change) acted(w *waiting, trouble string) {
	summary := "Successfully executed action " + w.Action
	data := map[string]any{"actionState": "Succeeded", "notificationResource": w.Action, "stateUpdateTimestamp": w.Queued.UnixMilli(), "error": nil}
	if trouble != "" {
		summary, data["actionState"], data["error"] = "Failed to execute action "+w.Action, "Failed", trouble
	}
	c.record(w.Alarm, Action, summary, data)
}

// message is as in "Amazon SNS notifications schema for alarms" of AWS's user guide.
func (c *Change) message(a *Alarm, was State) Message {
	region := c.book.cfg.Region
	dimensions := []map[string]string{}
	for _, d := range a.Dimensions {
		dimensions = append(dimensions, map[string]string{"name": d.Name, "value": d.Value})
	}
	body := toJSON(map[string]any{
		"AlarmName": a.AlarmName, "AlarmDescription": orNull(a.AlarmDescription), "AlarmArn": ARN(region, c.owner, a.AlarmName),
		"AWSAccountId": iam.AccountID(c.owner), "Region": region, "AlarmConfigurationUpdatedTimestamp": a.Defined.Format(timeFormat),
		"OldStateValue": was, "NewStateValue": a.StateValue, "NewStateReason": a.StateReason, "StateChangeTime": c.now.Format(timeFormat),
		"OKActions": append([]string{}, a.OKActions...), "AlarmActions": append([]string{}, a.AlarmActions...),
		"InsufficientDataActions": append([]string{}, a.InsufficientDataActions...),
		"Trigger": map[string]any{
			"Namespace": a.Namespace, "MetricName": a.MetricName, "Dimensions": dimensions, "Unit": orNull(string(a.Unit)),
			"StatisticType": "Statistic", "Statistic": strings.ToUpper(strings.Replace(string(a.Statistic), "Count", "_Count", 1)),
			"Period": a.Period, "EvaluationPeriods": a.EvaluationPeriods, "DatapointsToAlarm": a.needed(),
			"ComparisonOperator": a.ComparisonOperator, "Threshold": a.Threshold, "TreatMissingData": a.treatment(),
			"EvaluateLowSampleCountPercentile": "",
		},
	})
	subject := fmt.Sprintf("%s: %+q in %s", a.StateValue, a.AlarmName, region)
	return Message{ID: uuid.New().String(), Alarm: a.AlarmName, Subject: subject[:min(len(subject), maxSubject)], Body: body}
}

func orNull(s string) any {
	if s == "" {
		return nil
	}
	return s
}
