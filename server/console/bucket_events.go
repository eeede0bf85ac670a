package console

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/cairn-storage/cairn/server/console/ui"
)

func (v *visit) notifications() (types.NotificationConfiguration, error) {
	out, err := v.S3.GetBucketNotificationConfiguration(v.ctx, &s3.GetBucketNotificationConfigurationInput{Bucket: aws.String(v.part("bucket"))})
	if err != nil {
		return types.NotificationConfiguration{}, err
	}
	return types.NotificationConfiguration{
		QueueConfigurations: out.QueueConfigurations, TopicConfigurations: out.TopicConfigurations,
		LambdaFunctionConfigurations: out.LambdaFunctionConfigurations, EventBridgeConfiguration: out.EventBridgeConfiguration,
	}, nil
}

// notificationStep stores a configuration. With test, each target must accept a test event first.
func (v *visit) notificationStep(c types.NotificationConfiguration, test bool, done string) step {
	bucket := v.part("bucket")
	return step{
		command: sh("aws s3api put-bucket-notification-configuration", flag("--bucket", bucket), "--notification-configuration", cliJSON(c), flag("--skip-destination-validation", !test)),
		done:    done,
		run: func() error {
			return failure(v.S3.PutBucketNotificationConfiguration(v.ctx, &s3.PutBucketNotificationConfigurationInput{Bucket: &bucket, NotificationConfiguration: &c, SkipDestinationValidation: optional(!test)}))
		},
	}
}

func (v *visit) showEvents() (any, error) {
	now, err := v.notifications()
	table := ui.NewTable("No rules. A rule sends a message to a webhook or a queue when objects change.", "Rule", "Events", "Keys", "Target", "")
	add := func(id, arn *string, events []types.Event, filter *types.NotificationConfigurationFilter) {
		pattern := "*"
		if filter != nil && filter.Key != nil {
			for _, r := range filter.Key.FilterRules {
				prefix := strings.EqualFold(string(r.Name), "prefix")
				pattern = when(prefix, aws.ToString(r.Value)) + pattern + when(!prefix, aws.ToString(r.Value))
			}
		}
		table.Add(aws.ToString(id), strings.Trim(fmt.Sprint(events), "[]"), ui.Code(pattern), lastPart(aws.ToString(arn)),
			buttons("the rule "+aws.ToString(id), danger("Delete", href(bucketURL(v.part("bucket"))+"/events/delete", "id", aws.ToString(id)))))
	}
	for _, c := range now.QueueConfigurations {
		add(c.Id, c.QueueArn, c.Events, c.Filter)
	}
	for _, c := range now.TopicConfigurations {
		add(c.Id, c.TopicArn, c.Events, c.Filter)
	}
	for _, c := range now.LambdaFunctionConfigurations {
		add(c.Id, c.LambdaFunctionArn, c.Events, c.Filter)
	}
	return []any{table, when(now.EventBridgeConfiguration != nil, ui.P("All events also go to the target eventbridge."))}, err
}

func addEventRule(v *visit) (*action, error) {
	now, err := v.notifications()
	target := needed("target", "Target", "An operator adds targets to the account with cairn target add.")
	if v.operator {
		targets, _ := v.Admin.ListTargets(v.ctx, v.who.DisplayName) // they are only suggestions
		for _, t := range targets {
			target.Options = append(target.Options, option(t.Name, t.Name))
		}
	}
	return &action{title: "Add an event rule", back: v.toBucketSettings(), intro: ui.P("The target gets a test event, and must accept it."), fields: []ui.Field{
		needed("id", "Name of the rule", ""), target,
		toggle("ObjectCreated", "When an object is created", "", true), toggle("ObjectRemoved", "When an object is deleted", "", false),
		toggle("LifecycleExpiration", "When a lifecycle rule deletes an object", "", false),
		line("prefix", "Keys that start with", ""), line("suffix", "Keys that end with", ""),
	}, plan: func(in *input) step {
		rule := types.QueueConfiguration{Id: aws.String(in.required("id")), QueueArn: aws.String("arn:aws:sqs:::" + lastPart(in.required("target")))}
		for _, event := range []string{"ObjectCreated", "ObjectRemoved", "LifecycleExpiration"} {
			rule.Events = append(rule.Events, when(in.on(event), []types.Event{types.Event("s3:" + event + ":*")})...)
		}
		if rule.Events == nil {
			in.reject("ObjectCreated", "choose this or another event")
		}
		keys := &types.S3KeyFilter{}
		for _, name := range []string{"prefix", "suffix"} {
			if in.exact(name) != "" {
				keys.FilterRules = append(keys.FilterRules, types.FilterRule{Name: types.FilterRuleName(name), Value: aws.String(in.exact(name))})
				rule.Filter = &types.NotificationConfigurationFilter{Key: keys}
			}
		}
		next := now
		next.QueueConfigurations = append(slices.Clone(now.QueueConfigurations), rule)
		return v.notificationStep(next, true, "Added the event rule.")
	}}, err
}

func deleteEventRule(v *visit) (*action, error) {
	c, err := v.notifications()
	found := false
	named := func(id *string) bool {
		found = found || aws.ToString(id) == v.query("id")
		return aws.ToString(id) == v.query("id")
	}
	c.QueueConfigurations = slices.DeleteFunc(c.QueueConfigurations, func(r types.QueueConfiguration) bool { return named(r.Id) })
	c.TopicConfigurations = slices.DeleteFunc(c.TopicConfigurations, func(r types.TopicConfiguration) bool { return named(r.Id) })
	c.LambdaFunctionConfigurations = slices.DeleteFunc(c.LambdaFunctionConfigurations, func(r types.LambdaFunctionConfiguration) bool { return named(r.Id) })
	return v.ruleDeletion("event", found, "Its target gets no new events from it.", v.notificationStep(c, false, "Deleted the event rule."), err)
}
