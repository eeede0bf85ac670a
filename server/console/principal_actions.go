package console

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/managed"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/server/console/backend"
	"github.com/cairn-storage/cairn/server/console/ui"
)

// bucketAccess returns a policy for one bucket's objects. It allows no change of the bucket's settings.
func bucketAccess(bucket string, write bool) string {
	actions := []string{"s3:ListBucket", "s3:ListBucketVersions", "s3:GetBucketLocation", "s3:GetObject", "s3:GetObjectVersion", "s3:GetObjectTagging", "s3:GetObjectVersionTagging"}
	if write {
		actions = append(actions, "s3:PutObject", "s3:PutObjectTagging", "s3:DeleteObject", "s3:RestoreObject", "s3:AbortMultipartUpload", "s3:ListMultipartUploadParts", "s3:ListBucketMultipartUploads")
	}
	return fmt.Sprintf(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":%s,"Resource":%s}]}`, cliJSON(actions), cliJSON([]string{"arn:aws:s3:::" + bucket, "arn:aws:s3:::" + bucket + "/*"}))
}

var bucketName = regexp.MustCompile(`^[a-z0-9.-]{3,63}$`)

func createUser(v *visit) (*action, error) {
	bucket := filled(line("bucket", "Bucket", "For access to one bucket."), "", v.bucketNames()...)
	return &action{title: "Create a user", back: principal{kind: "User"}.list(), fields: []ui.Field{
		needed("name", "Name", ""),
		choice("access", "Access", "You can attach more policies later.", option("none", "None yet"),
			option("write", "Read and write one bucket"), option("read", "Read one bucket"),
			option("ReadOnlyAccess", "Read everything in the account"), option("AdministratorAccess", "Administer the account")),
		bucket, toggle("key", "Create an access key", "The user needs one to sign in.", true),
	}, plan: func(in *input) step {
		p := principal{v, "User", in.required("name")}
		user := iamEntity{Arn: "arn:aws:iam::" + v.who.AccountID() + ":user/" + p.name}
		steps := []step{p.reversible("CreateUser", "DeleteUser", user, p.params(), "Created the user "+p.name+".")}
		switch access, bucket := in.text("access"), in.required("bucket"); access {
		case "none":
		case "read", "write":
			if in.text("bucket") == "" || !bucketName.MatchString(bucket) {
				in.reject("bucket", "type the name of one bucket")
			}
			steps = append(steps, p.reversible("PutUserPolicy", "DeleteUserPolicy", user, p.params("PolicyName", access+"-"+bucket, "PolicyDocument", bucketAccess(bucket, access == "write")), steps[0].done))
		default:
			steps = append(steps, p.reversible("AttachUserPolicy", "DetachUserPolicy", user, p.params("PolicyArn", managed.Prefix+"/"+access), steps[0].done))
		}
		if in.on("key") {
			steps = append(steps, p.keyCreation().needing(v.onEntity("CreateAccessKey", user)))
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

// reversible is a call on an entity that another one undoes, with the same parameters except a document.
func (p principal) reversible(action, opposite string, e iamEntity, params backend.Params, done string) step {
	s := p.iamStep(action, params, done)
	s.check = p.onEntity(action, e, when(params["PolicyArn"] != "", "iam:PolicyARN="+params["PolicyArn"]))
	if opposite != "" {
		back := maps.Clone(params)
		delete(back, "PolicyDocument")
		s.undo = p.iamStep(opposite, back, "").run
	}
	return s
}

// deletion returns the steps that remove all that IAM requires to be gone, and then the principal.
// Those that cannot be undone come last.
func (p principal) deletion() (steps []step, err error) {
	attached, inline, err := p.policies()
	list := func(kind, action string) *iamResult {
		found := &iamResult{}
		if p.kind == kind && err == nil {
			found, err = p.iamAll(action, p.params())
		}
		return found
	}
	self := list(p.kind, "Get"+p.kind)
	e := self.principal(p.kind)
	add := func(action, opposite string, on iamEntity, params ...string) {
		steps = append(steps, p.reversible(action, opposite, on, p.params(params...), "Removed some of what the "+p.word()+" had."))
	}
	for _, profile := range list("Role", "ListInstanceProfilesForRole").Profiles {
		add("RemoveRoleFromInstanceProfile", "AddRoleToInstanceProfile", profile, "InstanceProfileName", profile.InstanceProfileName)
	}
	for _, a := range attached {
		add("Detach"+p.kind+"Policy", "Attach"+p.kind+"Policy", e, "PolicyArn", a.PolicyArn)
	}
	for _, u := range self.Users {
		add("RemoveUserFromGroup", "AddUserToGroup", e, "UserName", u.UserName)
	}
	for _, g := range list("User", "ListGroupsForUser").Groups {
		add("RemoveUserFromGroup", "AddUserToGroup", g, "GroupName", g.GroupName)
	}
	for _, k := range list("User", "ListAccessKeys").Keys {
		add("DeleteAccessKey", "", e, "AccessKeyId", k.AccessKeyId)
	}
	for _, name := range inline {
		add("Delete"+p.kind+"Policy", "", e, "PolicyName", name)
	}
	for _, d := range list("User", "ListMFADevices").Devices {
		add("DeactivateMFADevice", "", e, "SerialNumber", d.SerialNumber)
	}
	last := p.reversible("Delete"+p.kind, "", e, p.params(), "Deleted the "+p.word()+" "+p.name+".")
	own := cmp.Or(p.who.Principal, &iam.Principal{}).IssuerARN
	if own != "" && (e.Arn == own || slices.ContainsFunc(self.Users, func(u iamEntity) bool { return u.Arn == own })) {
		last.check = func() error {
			return conflict("Your own access depends on this %s, and would end half-way. Sign in as another user to delete it.", p.word())
		}
	}
	return append(steps, last), err
}

func deletePrincipal(p principal) (*action, error) {
	steps, err := p.deletion()
	whole := chain(steps...)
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
	fields := []ui.Field{needed("name", "Name", ""), policyField("Policy", bucketAccess("BUCKET", false))}
	if name != "" {
		found, err := p.iam("Get"+p.kind+"Policy", p.params("PolicyName", name))
		if err != nil {
			return nil, err
		}
		fields = []ui.Field{policyField("Policy", readable(found.PolicyDocument))}
	}
	return &action{title: "Inline policy " + name, submit: "Save", fields: fields, plan: func(in *input) step {
		s := p.iamStep("Put"+p.kind+"Policy", p.params("PolicyName", cmp.Or(name, in.required("name")), "PolicyDocument", compact(in.policy("policy", policy.OfIdentity))), "Saved the policy.")
		if name == "" {
			s.command = unlessTaken(s.command, iamCommand("Get"+p.kind+"Policy", p.params("PolicyName", in.required("name"))))
		}
		s.check = when(name == "", func() error {
			found, err := p.iamAll("List"+p.kind+"Policies", p.params())
			if slices.ContainsFunc(found.Inline, func(taken string) bool { return strings.EqualFold(taken, in.text("name")) }) {
				return exists("The inline policy " + in.text("name"))
			}
			return err
		})
		return s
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
