package minio

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/objectapi/authz"
)

// translate rewrites a statement, and reports whether anything is left of it.
func (s *statement) translate(note func(string)) bool {
	deny := s.Effect == "Deny"
	if len(s.Action) > 0 && len(s.NotAction) > 0 || len(s.Resource) > 0 && len(s.NotResource) > 0 {
		if !deny {
			note("an Allow with both an element and its Not form is left out")
			return false
		}
		note("a Deny with both an element and its Not form applies without the latter")
		if len(s.Action) > 0 {
			s.NotAction = nil
		}
		if len(s.Resource) > 0 {
			s.NotResource = nil
		}
	}
	if len(s.Action) > 0 {
		s.Action = actions(s.Action, deny, func(problem string) {
			if !deny {
				note(problem)
			}
		})
		if len(s.Action) == 0 {
			return false
		}
	} else {
		s.NotAction = actions(s.NotAction, !deny, func(string) {})
		if len(s.NotAction) == 0 {
			s.Action = list[string]{"s3:*"}
		}
	}
	return s.translateResources(deny, note) && s.translateConditions(deny, note)
}

// implied are the further actions of Cairn's that MinIO decides by one action.
var implied = [][]string{
	{"s3:GetObject", "s3:GetObjectVersion"},
	{"s3:GetObjectAttributes", "s3:GetObjectVersionAttributes"},
	{"s3:DeleteObject", "s3:DeleteObjectVersion"},
	{"s3:GetObjectTagging", "s3:GetObjectVersionTagging"},
	{"s3:PutObjectTagging", "s3:PutObjectVersionTagging"},
	{"s3:DeleteObjectTagging", "s3:DeleteObjectVersionTagging"},
	{"s3:ListBucket", "s3:ListBucketVersions"},
	{"s3:GetBucketPolicy", "s3:GetBucketAcl", "s3:GetObjectAcl"},
}

// impliedDenials are other ways to grant access or to read data, which MinIO does not have.
var impliedDenials = [][]string{
	{"s3:GetObjectVersion", "s3:GetObject"},
	{
		"s3:PutBucketPolicy", "s3:PutBucketAcl", "s3:PutObjectAcl", "s3:PutObjectVersionAcl", "s3:PutBucketPublicAccessBlock",
		"s3:PutBucketOwnershipControls", "s3:PutBucketWebsite", "s3:PutBucketLogging", "s3:PutInventoryConfiguration",
	},
}

// actions returns Cairn's actions for MinIO's. forbids says that the statement withholds them.
func actions(theirs []string, forbids bool, note func(string)) (ours list[string]) {
	var lost []string
	for _, action := range theirs {
		if action == "*" {
			action = "s3:*"
		}
		switch {
		case action == "s3:DeleteObjectVersion" && !forbids: // in MinIO it allows nothing without s3:DeleteObject
		case strings.HasPrefix(action, "s3:") && authz.NamesAction(action):
			ours = append(ours, action)
		default:
			lost = append(lost, action)
		}
	}
	if len(lost) > 0 {
		slices.Sort(lost)
		note("Cairn has no actions " + strings.Join(lost, ", "))
	}
	rows := implied
	if forbids {
		rows = slices.Concat(impliedDenials, implied)
	}
	for _, row := range rows {
		for _, action := range row[1:] {
			if covers(ours, row[0]) && !covers(ours, action) {
				ours = append(ours, action)
			}
		}
	}
	slices.Sort(ours)
	return slices.Compact(ours)
}

func covers(patterns []string, action string) bool {
	return slices.ContainsFunc(patterns, func(p string) bool { return policy.Match(strings.ToLower(p), strings.ToLower(action)) })
}

var variable = regexp.MustCompile(`\$\{([^}]*)\}`)

// variables rewrites the variables in a value, and replaces those that Cairn lacks with "*".
func variables(value string) (rewritten string, exact bool) {
	exact = true
	return variable.ReplaceAllStringFunc(value, func(v string) string {
		if name := v[2 : len(v)-1]; name == "*" || name == "?" || name == "$" {
			return v
		} else if name, ok := conditionKey(name); ok {
			return "${" + name + "}"
		}
		exact = false
		return "*"
	}), exact
}

// conditionKey returns Cairn's name of a key, if it has one with the same values.
func conditionKey(key string) (string, bool) {
	switch lower := strings.ToLower(key); lower {
	case "aws:userid":
		return "aws:username", true
	case "aws:principaltype": // a service account is an AssumedRole there
		return "", false
	default:
		return key, authz.NamesKey(lower)
	}
}

func (s *statement) translateResources(deny bool, note func(string)) bool {
	if len(s.NotResource) > 0 {
		s.NotResource = resources(s.NotResource, !deny, note)
		if !deny && s.NotAction != nil {
			note("a statement that allows by both NotAction and NotResource is left out, because it would reach beyond S3")
			return false
		}
		if len(s.NotResource) == 0 {
			s.Resource = list[string]{authz.ARNPrefix + "*"}
		}
		return true
	}
	s.Resource = resources(s.Resource, deny, note)
	return len(s.Resource) > 0
}

// resources returns Cairn's resources for MinIO's. forbids says that the statement withholds them.
func resources(theirs []string, forbids bool, note func(string)) (ours list[string]) {
	for _, resource := range theirs {
		pattern, isS3 := strings.CutPrefix(resource, authz.ARNPrefix)
		if !isS3 && resource != "*" {
			continue
		}
		pattern, exact := variables(pattern)
		if !exact {
			note(fmt.Sprintf("the resource %q has a variable that Cairn lacks", resource))
		}
		if !exact && !forbids {
			continue
		}
		ours = append(ours, authz.ARNPrefix+pattern)
		if name, rest, found := strings.Cut(pattern, "/"); found && strings.Trim(rest, "*") == "" {
			ours = append(ours, authz.ARNPrefix+name)
		}
	}
	slices.Sort(ours)
	return slices.Compact(ours)
}

// translateConditions drops a Deny's conditions that Cairn cannot evaluate. An Allow with one is left out.
func (s *statement) translateConditions(deny bool, note func(string)) bool {
	ours := map[string]map[string]json.RawMessage{}
	for operator, tests := range s.Condition {
		for key, values := range tests {
			name, known := conditionKey(key)
			text, exact := variables(string(values))
			switch {
			case known && exact && ours[operator][name] == nil:
				if ours[operator] == nil {
					ours[operator] = map[string]json.RawMessage{}
				}
				ours[operator][name] = json.RawMessage(text)
			case deny:
				note("Cairn cannot evaluate the condition on " + key + ", so that Deny applies without it")
			default:
				note("Cairn cannot evaluate the condition on " + key + ", so that Allow is left out")
				return false
			}
		}
	}
	s.Condition = ours
	return true
}
