package console

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/cairn-storage/cairn/account/iam/managed"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/server/console/backend"
	"github.com/cairn-storage/cairn/server/console/ui"
)

// bucketAccess returns a policy for one bucket's objects. It allows no change of the bucket's settings.
func bucketAccess(bucket string, write bool) string {
	actions := []string{"s3:ListBucket", "s3:ListBucketVersions", "s3:GetBucketLocation", "s3:GetObject", "s3:GetObjectVersion", "s3:GetObjectTagging", "s3:GetObjectVersionTagging"}
	if write {
		actions = append(actions, "s3:PutObject", "s3:PutObjectTagging", "s3:DeleteObject", "s3:AbortMultipartUpload", "s3:ListMultipartUploadParts", "s3:ListBucketMultipartUploads")
	}
	return fmt.Sprintf(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":%s,"Resource":%s}]}`, cliJSON(actions), cliJSON([]string{"arn:aws:s3:::" + bucket, "arn:aws:s3:::" + bucket + "/*"}))
}

func createUser(v *visit) (*action, error) {
	bucket := line("bucket", "Bucket", "For access to one bucket.")
	if out, err := v.S3.ListBuckets(v.ctx, &s3.ListBucketsInput{MaxBuckets: new(int32(pageRows))}); err == nil { // they are only suggestions
		for _, b := range out.Buckets {
			bucket.Options = append(bucket.Options, option(*b.Name, *b.Name))
		}
	}
	return &action{title: "Create a user", back: principal{kind: "User"}.list(), fields: []ui.Field{
		needed("name", "Name", ""),
		choice("access", "Access", "You can attach more policies later.", option("none", "None yet"),
			option("write", "Read and write one bucket"), option("read", "Read one bucket"),
			option("ReadOnlyAccess", "Read everything in the account"), option("AdministratorAccess", "Administer the account")),
		bucket, toggle("key", "Create an access key", "The user needs one to sign in.", true),
	}, plan: func(in *input) step {
		p := principal{v, "User", in.required("name")}
		steps := []step{v.iamStep("CreateUser", p.params(), "Created the user "+p.name+".")}
		switch access, bucket := in.text("access"), in.required("bucket"); access {
		case "none":
		case "read", "write":
			if in.text("bucket") == "" || strings.ContainsAny(bucket, "*?/$") {
				in.reject("bucket", "type the name of one bucket")
			}
			steps = append(steps, v.iamStep("PutUserPolicy", p.params("PolicyName", access+"-"+bucket, "PolicyDocument", bucketAccess(bucket, access == "write")), steps[0].done))
		default:
			steps = append(steps, v.iamStep("AttachUserPolicy", p.params("PolicyArn", managed.Prefix+"/"+access), steps[0].done))
		}
		if in.on("key") {
			steps = append(steps, p.keyCreation())
		}
		whole := chain(steps...)
		whole.next = to(p.link().URL)
		return whole
	}}, nil
}

func (p principal) creation(params backend.Params) step {
	s := p.iamStep("Create"+p.kind, params, "Created the "+p.word()+" "+p.name+".")
	s.next = to(p.link().URL)
	return s
}

func createGroup(v *visit) (*action, error) {
	return &action{title: "Create a group", back: principal{kind: "Group"}.list(), fields: []ui.Field{needed("name", "Name", "")}, plan: func(in *input) step {
		p := principal{v, "Group", in.required("name")}
		return p.creation(p.params())
	}}, nil
}

func policyField(label, value string) ui.Field {
	f := document("policy", label, "It is checked as you type.", indented(value))
	f.Required = true
	return f
}

func createRole(v *visit) (*action, error) {
	trust := fmt.Sprintf(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::%s:root"},"Action":"sts:AssumeRole"}]}`, v.who.AccountID())
	return &action{title: "Create a role", back: principal{kind: "Role"}.list(), fields: []ui.Field{needed("name", "Name", ""), policyField("Who may assume it", trust)}, plan: func(in *input) step {
		p := principal{v, "Role", in.required("name")}
		return p.creation(p.params("AssumeRolePolicyDocument", compact(in.policy("policy", policy.OfTrust))))
	}}, nil
}

// onPrincipal makes an action on the route's principal, to which it leads back.
func onPrincipal(build func(principal) (*action, error)) func(*visit) (*action, error) {
	return func(v *visit) (*action, error) {
		p, err := v.principal()
		if err != nil {
			return nil, err
		}
		a, err := build(p)
		if err == nil {
			a.back = p.link()
		}
		return a, err
	}
}

// deletePrincipal first removes all that IAM requires to be gone, except a user's MFA devices.
func deletePrincipal(p principal) (*action, error) {
	attached, inline, err := p.policies()
	var steps []step
	add := func(action string, params backend.Params) {
		steps = append(steps, p.iamStep(action, params, "Removed some of what the "+p.word()+" had."))
	}
	list := func(kind, action string) *iamResult {
		if p.kind != kind || err != nil {
			return &iamResult{}
		}
		var found *iamResult
		found, err = p.iamAll(action, p.params())
		return found
	}
	for _, a := range attached {
		add("Detach"+p.kind+"Policy", p.params("PolicyArn", a.PolicyArn))
	}
	for _, name := range inline {
		add("Delete"+p.kind+"Policy", p.params("PolicyName", name))
	}
	for _, u := range list("Group", "GetGroup").Users {
		add("RemoveUserFromGroup", p.params("UserName", u.UserName))
	}
	for _, g := range list("User", "ListGroupsForUser").Groups {
		add("RemoveUserFromGroup", p.params("GroupName", g.GroupName))
	}
	for _, k := range list("User", "ListAccessKeys").Keys {
		add("DeleteAccessKey", p.params("AccessKeyId", k.AccessKeyId))
	}
	whole := chain(append(steps, p.iamStep("Delete"+p.kind, p.params(), "Deleted the "+p.word()+" "+p.name+"."))...)
	whole.next = to(p.list().URL)
	return &action{title: "Delete the " + p.word(), name: p.name, plan: fixed(whole), loss: "Its inline policies are lost. " + map[string]string{
		"User": "Its access keys stop working at once.", "Group": "Its members lose the access that it gave them.", "Role": "Its sessions stop working at once.",
	}[p.kind]}, err
}

func attachPolicy(p principal) (*action, error) {
	found, err := p.iamAll("ListPolicies", backend.Params{})
	var options []ui.Option
	for _, e := range ownFirst(found.Policies) {
		options = append(options, option(e.Arn, e.PolicyName))
	}
	field := choice("arn", "Policy", "", append([]ui.Option{option("", "Choose one")}, options...)...)
	field.Required = true
	return &action{title: "Attach a policy", fields: []ui.Field{field}, plan: func(in *input) step {
		return p.iamStep("Attach"+p.kind+"Policy", p.params("PolicyArn", in.required("arn")), "Attached the policy.")
	}}, err
}

func detachPolicy(p principal) (*action, error) {
	return &action{
		title: "Detach the policy", intro: ui.P("The "+p.word()+" loses what ", ui.Code(lastPart(p.query("arn"))), " allows, at once. The policy itself stays."),
		plan: fixed(p.iamStep("Detach"+p.kind+"Policy", p.params("PolicyArn", p.query("arn")), "Detached the policy.")),
	}, nil
}

func editInlinePolicy(p principal) (*action, error) {
	name := p.query("policy")
	fields := []ui.Field{needed("name", "Name", "A policy of the same name is replaced."), policyField("Policy", bucketAccess("BUCKET", false))}
	if name != "" {
		found, err := p.iam("Get"+p.kind+"Policy", p.params("PolicyName", name))
		if err != nil {
			return nil, err
		}
		fields = []ui.Field{policyField("Policy", readable(found.PolicyDocument))}
	}
	return &action{title: "Inline policy " + name, submit: "Save", fields: fields, plan: func(in *input) step {
		return p.iamStep("Put"+p.kind+"Policy", p.params("PolicyName", cmp.Or(name, in.required("name")), "PolicyDocument", compact(in.policy("policy", policy.OfIdentity))), "Saved the policy.")
	}}, nil
}

func deleteInlinePolicy(p principal) (*action, error) {
	name := p.query("policy")
	return &action{
		title: "Delete the inline policy", name: name, loss: "The policy’s text is lost, and the " + p.word() + " loses what it allows.",
		plan: fixed(p.iamStep("Delete"+p.kind+"Policy", p.params("PolicyName", name), "Deleted the policy.")),
	}, nil
}

func editTrustPolicy(p principal) (*action, error) {
	found, err := p.iam("GetRole", p.params())
	return &action{title: "Trust policy", submit: "Save", fields: []ui.Field{policyField("Who may assume the role", readable(found.Role.AssumeRolePolicyDocument))}, plan: func(in *input) step {
		return p.iamStep("UpdateAssumeRolePolicy", p.params("PolicyDocument", compact(in.policy("policy", policy.OfTrust))), "Saved the trust policy.")
	}}, err
}

func joinGroup(p principal) (*action, error) {
	found, err := p.iamAll("ListGroups", backend.Params{})
	if err == nil && len(found.Groups) == 0 {
		return nil, &refusal{http.StatusNotFound, "The account has no groups yet. Create one under Access, Groups."}
	}
	var options []ui.Option
	for _, g := range found.Groups {
		options = append(options, option(g.GroupName, g.GroupName))
	}
	return &action{title: "Add to a group", fields: []ui.Field{choice("group", "Group", "", options...)}, plan: func(in *input) step {
		return p.iamStep("AddUserToGroup", p.params("GroupName", in.text("group")), "Added the user to the group.")
	}}, err
}

func leaveGroup(p principal) (*action, error) {
	return &action{
		title: "Remove from the group", intro: ui.P("The user loses the access that the group ", ui.Code(p.query("group")), " gives."),
		plan: fixed(p.iamStep("RemoveUserFromGroup", p.params("GroupName", p.query("group")), "Removed the user from the group.")),
	}, nil
}
