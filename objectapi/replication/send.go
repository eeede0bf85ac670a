package replication

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cairn-storage/cairn/objectapi/machine"
)

// sendKey sends the shipments of a key in order, and stops at the first that has to be tried again.
func (l *lane) sendKey(ctx context.Context, key string) error {
	for {
		all, err := l.Objects.Shipments(ctx, l.bucket.NS(), key, l.id)
		if err != nil {
			return err
		}
		for _, s := range all {
			if err := l.send(ctx, s); err != nil {
				return err
			}
		}
		if len(all) < machine.MaxShipments {
			return nil
		}
	}
}

// ruleFor returns the rule under which a shipment goes now, nil if there is none.
func (r *run) ruleFor(s *machine.Shipment, v *machine.Record) *Rule {
	rules := r.config.senders(s.Key, v, s.Data)
	if i := slices.IndexFunc(rules, func(r *Rule) bool { return idOf(r.Destination.Bucket) == s.To }); i >= 0 {
		return rules[i]
	}
	return nil
}

func (l *lane) send(ctx context.Context, s machine.Shipment) error {
	v, err := l.version(ctx, s.Key, s.Version)
	if err != nil {
		return err
	}
	end := &machine.Settlement{Shipment: s, Outcome: machine.Delivered}
	var rule *Rule
	if v != nil {
		end.Revised, rule = v.Revised, l.ruleFor(&s, v)
	}
	switch {
	case rule != nil:
		err = l.config.hold(l.transfer(ctx, rule, &s, v))
	case v != nil && s.Data:
		// A batch job may have queued it under a configuration that this run has not seen.
		err = cmp.Or(l.Buckets.CheckCurrent(ctx, l.bucket), error(&refusal{"SrcReplicationConfigurationChanged", errors.New("no rule sends it any more")}))
	}
	refused, _ := errors.AsType[*refusal](err)
	if refused != nil {
		end.Outcome = machine.Refused
	} else if err != nil {
		return err
	}
	end.Details = details(rule, &s, v, refused)
	if err := l.commands.Settle(ctx, l.bucket.NS(), end); err != nil {
		return err
	}
	if rule != nil {
		l.count(rule.Destination.Bucket, &s, refused)
	}
	return nil
}

func (l *lane) transfer(ctx context.Context, rule *Rule, s *machine.Shipment, v *machine.Record) error {
	to, err := l.way.open(ctx, l.run, rule.Destination.Bucket)
	if err != nil {
		return err
	}
	err = (&transfer{run: l.run, to: to, rule: rule, key: s.Key, v: v}).send(ctx, s.Data)
	if refused, ok := errors.AsType[*refusal](err); ok {
		return &refusal{refused.reason, to.scrub(refused.error)}
	}
	if err != nil {
		l.way.doubt(to)
	}
	return to.scrub(err)
}

// count notes a shipment that has ended.
func (l *lane) count(arn string, s *machine.Shipment, refused *refusal) {
	l.Metrics.count(l.bucket.Name, arn, s.Size, refused != nil)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.failures, l.down = 0, false; refused == nil {
		l.Delivered++
		return
	}
	l.Failed++
	l.LastFailure = clip(fmt.Sprintf("%.100q, version %s: %v", s.Key, s.Version, refused))
}

// details returns the replicationEventData of a shipment's event.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/replication-metrics-events.html
func details(rule *Rule, s *machine.Shipment, v *machine.Record, refused *refusal) (d []machine.Pair) {
	if refused == nil && !s.Timed {
		return nil
	}
	add := func(name, value string) { d = append(d, machine.Pair{Name: name, Value: value}) }
	if rule != nil {
		add("replicationRuleId", rule.ID)
		add("destinationBucket", rule.Destination.Bucket)
	}
	switch {
	case v != nil && v.Marker:
		add("s3Operation", "OBJECT_DELETE")
	case s.Data:
		add("s3Operation", "OBJECT_PUT")
	default:
		add("s3Operation", "METADATA_UPDATE")
	}
	add("requestTime", s.Since.Std().UTC().Format("2006-01-02T15:04:05.000Z"))
	if refused != nil {
		add("failureReason", refused.reason)
	} else {
		add("threshold", "PT15M")
	}
	return d
}
