// Package policy reads and evaluates policies in the language of AWS IAM.
//
// [Parse] is strict, because a statement that is misread fails open: an unknown or
// repeated element, an unknown operator and a value that is not of its operator's type
// are errors. It compiles all patterns and values, so that [Policy.Evaluate] parses
// nothing of the policy. [ParseNew] also rejects condition keys that Cairn never sets,
// and [ParseStored] makes those of a stored policy fail safe.
//
// Of the services, the package knows only the names of their condition keys. Which actions,
// resources and principals exist is for the caller to check ([Policy.Outlines]); what a
// request's keys are, for its [Context] to say; how the [Decision] combines with ownership
// and with other policies, for the caller to decide.
//
// An evaluation is bounded in time whatever the policy and the request are: it counts
// its steps, and one that takes more than any honest policy needs ends in [Deny].
//
// A Policy is immutable and may be used concurrently.
//
// Sources:
// https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_grammar.html
// https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_elements_condition_operators.html
// https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_variables.html
package policy
