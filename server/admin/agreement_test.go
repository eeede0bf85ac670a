package admin_test

import (
	"flag"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
)

var policySeed = flag.Uint64("policy-seed", 0, "the seed of the tests that draw policies; 0: a random one")

// target is a resource that one call may use up.
type target struct{ name, id, arn string }

// resourceType creates resources with the tag env, and with a statement of their own policy if
// they can have one.
type resourceType func(t *testing.T, w *world, env string, statement object) target

func newVolume(t *testing.T, w *world, env string, _ object) target {
	v := must(w.api.CreateVolume(t.Context(), client.CreateVolumeRequest{Name: w.newName(), SizeGiB: 1, Tags: map[string]string{"env": env}}))(t)
	return target{v.Name, v.ID, "arn:aws:ec2:us-east-1:" + w.account + ":volume/" + v.ID}
}

func newSnapshot(t *testing.T, w *world, env string, _ object) target {
	v := newVolume(t, w, "other", nil)
	s := must(w.api.CreateSnapshot(t.Context(), v.id, client.CreateSnapshotRequest{Name: "s", Tags: map[string]string{"env": env}}))(t)
	return target{v.name + "@s", s.ID, "arn:aws:ec2:us-east-1::snapshot/" + s.ID}
}

func onResource(statement object, arn string) object {
	bound := object{"Principal": object{"AWS": "*"}, "Resource": arn}
	maps.Copy(bound, statement)
	return bound
}

func newFilesystem(t *testing.T, w *world, env string, statement object) target {
	f := must(w.api.CreateFilesystem(t.Context(), client.CreateFilesystemRequest{Name: w.newName()}))(t)
	x := target{f.Name, f.ID, "arn:aws:elasticfilesystem:us-east-1:" + w.account + ":file-system/" + f.ID}
	w.root.efs(t, "POST", "resource-tags/"+f.ID, object{"Tags": []object{{"Key": "env", "Value": env}}}).ok(t)
	if statement != nil {
		w.root.efs(t, "PUT", "file-systems/"+f.ID+"/policy", object{"Policy": document(onResource(statement, x.arn)), "BypassPolicyLockoutSafetyCheck": true}).ok(t)
	}
	return x
}

func newBucket(t *testing.T, w *world, _ string, statement object) target {
	name := w.newName()
	require.NoError(t, w.api.CreateBucket(t.Context(), client.CreateBucketRequest{Name: name}))
	if statement != nil {
		w.root.send(t, "s3", "PUT /"+name+"?policy", document(onResource(statement, "arn:aws:s3:::"+name))).ok(t)
	}
	return target{name, name, "arn:aws:s3:::" + name}
}

func newKey(t *testing.T, w *world, env string, statement object) target {
	name := w.newName()
	id := must(w.api.CreateKMSKey(t.Context(), "", client.CreateKMSKeyRequest{Alias: name}))(t).ID
	w.root.kms(t, "TagResource", object{"KeyId": id, "Tags": []object{{"TagKey": "env", "TagValue": env}}}).ok(t)
	if statement != nil {
		account := object{"Effect": "Allow", "Principal": object{"AWS": "arn:aws:iam::" + w.account + ":root"}, "Action": "kms:*", "Resource": "*"}
		policy := document(account, onResource(statement, "*"))
		if statement["Condition"] == nil { // deny by silence instead
			account["Action"] = "kms:Describe*"
			policy = document(account)
		}
		w.root.kms(t, "PutKeyPolicy", object{"KeyId": id, "PolicyName": "default", "Policy": policy, "BypassPolicyLockoutSafetyCheck": true}).ok(t)
	}
	return target{name, id, "arn:aws:kms:us-east-1:" + w.account + ":key/" + id}
}

// unused is the type of what a call creates.
func unused(_ *testing.T, w *world, _ string, _ object) target { return target{name: w.newName()} }

type attempt func(t *testing.T, p *principal, x target) reply

// operation is one that all three APIs have. The admin API is given the target's name or its id.
type operation struct {
	action              string
	on                  resourceType
	single              bool // the action on the target is all that it needs
	aws, admin, console attempt
}

var operations = []operation{
	{"ec2:DeleteVolume", newVolume, true,
		func(t *testing.T, p *principal, x target) reply {
			return p.query(t, "ec2", "DeleteVolume", "VolumeId", x.id)
		},
		func(t *testing.T, p *principal, x target) reply { return p.admin(t, "DELETE /v1/volumes/"+x.name) },
		func(t *testing.T, p *principal, x target) reply {
			return p.console(t, "/volumes/"+x.id+"/delete", "confirm", x.name)
		}},
	{"ec2:ModifyVolume", newVolume, false,
		func(t *testing.T, p *principal, x target) reply {
			return p.query(t, "ec2", "ModifyVolume", "VolumeId", x.id, "Size", "8")
		},
		func(t *testing.T, p *principal, x target) reply {
			return p.admin(t, "PATCH /v1/volumes/"+x.name, object{"size_gib": 8})
		},
		func(t *testing.T, p *principal, x target) reply {
			return p.console(t, "/volumes/"+x.id+"/resize", "size", "8")
		}},
	{"ec2:CreateSnapshot", newVolume, false,
		func(t *testing.T, p *principal, x target) reply {
			return p.query(t, "ec2", "CreateSnapshot", "VolumeId", x.id)
		},
		func(t *testing.T, p *principal, x target) reply {
			return p.admin(t, "POST /v1/volumes/"+x.name+"/snapshots")
		},
		func(t *testing.T, p *principal, x target) reply {
			return p.console(t, "/volumes/"+x.id+"/snapshot", "name", "")
		}},
	{"ec2:CopyVolumes", newVolume, false,
		func(t *testing.T, p *principal, x target) reply {
			return p.query(t, "ec2", "CopyVolumes", "SourceVolumeId", x.id)
		},
		func(t *testing.T, p *principal, x target) reply {
			return p.admin(t, "POST /v1/volumes", object{"name": p.newName(), "from": x.name})
		},
		func(t *testing.T, p *principal, x target) reply {
			return p.console(t, "/volumes/"+x.id+"/clone", "name", p.newName())
		}},
	{"ec2:DeleteSnapshot", newSnapshot, true,
		func(t *testing.T, p *principal, x target) reply {
			return p.query(t, "ec2", "DeleteSnapshot", "SnapshotId", x.id)
		},
		func(t *testing.T, p *principal, x target) reply { return p.admin(t, "DELETE /v1/snapshots/"+x.name) },
		func(t *testing.T, p *principal, x target) reply {
			return p.console(t, "/snapshots/"+x.id+"/delete", "confirm", "s")
		}},
	{"elasticfilesystem:CreateFileSystem", unused, false,
		func(t *testing.T, p *principal, x target) reply {
			return p.efs(t, "POST", "file-systems", object{"CreationToken": x.name})
		},
		func(t *testing.T, p *principal, x target) reply {
			return p.admin(t, "POST /v1/files", object{"name": x.name})
		},
		func(t *testing.T, p *principal, x target) reply {
			return p.console(t, "/new/filesystem", "name", x.name)
		}},
	{"elasticfilesystem:DeleteFileSystem", newFilesystem, true,
		func(t *testing.T, p *principal, x target) reply { return p.efs(t, "DELETE", "file-systems/"+x.id) },
		func(t *testing.T, p *principal, x target) reply { return p.admin(t, "DELETE /v1/files/"+x.name) },
		func(t *testing.T, p *principal, x target) reply {
			return p.console(t, "/filesystems/"+x.id+"/delete", "confirm", x.name)
		}},
	{"s3:CreateBucket", unused, false,
		func(t *testing.T, p *principal, x target) reply { return p.send(t, "s3", "PUT /"+x.name, "") },
		func(t *testing.T, p *principal, x target) reply {
			return p.admin(t, "POST /v1/buckets", object{"name": x.name})
		},
		func(t *testing.T, p *principal, x target) reply { return p.console(t, "/new/bucket", "name", x.name) }},
	{"s3:DeleteBucket", newBucket, true,
		func(t *testing.T, p *principal, x target) reply { return p.send(t, "s3", "DELETE /"+x.id, "") },
		func(t *testing.T, p *principal, x target) reply { return p.admin(t, "DELETE /v1/buckets/"+x.name) },
		func(t *testing.T, p *principal, x target) reply {
			return p.console(t, "/buckets/"+x.id+"/delete", "confirm", x.name)
		}},
	{"kms:DisableKey", newKey, true,
		func(t *testing.T, p *principal, x target) reply { return p.kms(t, "DisableKey", object{"KeyId": x.id}) },
		func(t *testing.T, p *principal, x target) reply {
			return p.admin(t, "POST /v1/keys/"+x.name+"/disable")
		},
		func(t *testing.T, p *principal, x target) reply {
			return p.console(t, "/kms/"+x.id+"/disable", "submit", "on")
		}},
}

// drawer draws the parts of policies about one action.
type drawer struct {
	*rand.Rand
	action string
	arns   []string // of the targets
	narrow bool     // it draws no pattern that covers other actions, and no condition on what a request asks for
}

func pick[T any](d drawer, all ...T) T { return all[d.IntN(len(all))] }

// pattern returns the action, a wildcard that covers it, or another action. None covers the
// reads that the console makes first.
func (d drawer) pattern() string {
	service, name, _ := strings.Cut(d.action, ":")
	if d.narrow {
		return pick(d, d.action, service+":"+strings.ToUpper(name), service+":?"+name[1:])
	}
	return pick(d, d.action, service+":"+strings.ToUpper(name), service+":"+name[:3]+"*", service+":Restore*")
}

func (d drawer) condition() object {
	all := []object{
		nil, nil,
		{"StringEquals": object{"aws:ResourceTag/env": "prod"}},
		{"StringNotEquals": object{"aws:ResourceTag/env": "prod"}},
		{"BoolIfExists": object{"aws:MultiFactorAuthPresent": "false"}},
		{"Bool": object{"aws:MultiFactorAuthPresent": "true"}},
		{"IpAddress": object{"aws:SourceIp": pick(d, "127.0.0.0/8", "192.0.2.0/24")}},
		{"Bool": object{"aws:SecureTransport": pick(d, "true", "false")}},
	}
	if !d.narrow {
		all = append(all, object{"NumericGreaterThan": object{"ec2:VolumeSize": "4"}})
	}
	return pick(d, all...)
}

func (d drawer) statement(effect string) object {
	s := object{"Effect": effect, "Action": d.pattern()}
	service, _, _ := strings.Cut(d.action, ":")
	resources := pick[any](d, "*", "arn:aws:"+service+":*:*:*", "arn:aws:ec2:*:*:volume/*", "arn:aws:ec2:*::snapshot/*", "arn:aws:s3:::other")
	if len(d.arns) > 0 && d.IntN(3) == 0 {
		resources = d.arns
	}
	s[pick(d, "Resource", "Resource", "NotResource")] = resources
	if c := d.condition(); c != nil {
		s["Condition"] = c
	}
	return s
}

// policy returns statements that open the admin API by a wildcard.
func (d drawer) policy() []object {
	switch d.IntN(4) {
	case 0:
		return []object{allowAllBut(d.pattern()), d.statement("Allow")}
	case 1:
		return []object{allow("*")}
	}
	return []object{allow("*"), d.statement("Deny")}
}

// resourceStatement returns a denial for a resource's own policy, or nil.
func (d drawer) resourceStatement() object {
	if d.IntN(3) > 0 {
		return nil
	}
	s := object{"Effect": "Deny", "Action": d.action}
	if d.IntN(2) == 0 {
		s["Condition"] = object{"IpAddress": object{"aws:SourceIp": pick(d, "127.0.0.0/8", "192.0.2.0/24")}}
	}
	return s
}

func seeded(t *testing.T) *rand.Rand {
	seed := *policySeed
	if seed == 0 {
		seed = rand.Uint64()
	}
	t.Logf("repeat with -policy-seed=%d", seed)
	return rand.New(rand.NewPCG(seed, 0))
}

// The AWS API is the reference. Each call gets a resource of its own, and all are alike.
func TestAPIsAgreeOnDenials(t *testing.T) {
	t.Parallel()
	random := seeded(t)
	w := newWorld(t)
	// named has the policy of user, except that cairn:* takes the place of "*".
	user, named := w.root.newUser(t), w.root.newUser(t)
	trust := document(object{"Effect": "Allow", "Principal": object{"AWS": "arn:aws:iam::" + w.account + ":root"}, "Action": "sts:AssumeRole"})
	role := w.root.query(t, "iam", "CreateRole", "RoleName", "r", "AssumeRolePolicyDocument", trust).ok(t).element("Arn")
	assumer := w.root.newUser(t, allow("sts:AssumeRole"))

	verdicts := map[bool]int{}
	for round := range 6 * len(operations) {
		op := operations[round%len(operations)]
		d := drawer{Rand: random, action: op.action}
		env, own := pick(d, "prod", "test"), d.resourceStatement()
		var targets [4]target
		for i := range targets {
			targets[i] = op.on(t, w, env, own)
			if targets[i].arn != "" {
				d.arns = append(d.arns, targets[i].arn)
			}
		}
		identity, limit := d.policy(), []object{allow("*")}
		if d.IntN(2) == 0 {
			limit = d.policy()
		}
		story := []any{"%s, tag %s\nidentity %s\nlimit %s\nresource %s", op.action, env, document(identity...), document(limit...), toJSON(own)}
		byID := d.IntN(2) == 0
		viaAdmin := func(p *principal, x target) bool {
			if byID && x.id != "" {
				x.name = x.id
			}
			return op.admin(t, p, x).denied(t)
		}

		if d.IntN(4) == 0 { // a role's session, which cannot sign in with its key
			w.root.query(t, "iam", "PutRolePolicy", "RoleName", "r", "PolicyName", "p", "PolicyDocument", document(identity...)).ok(t)
			keys := assumer.query(t, "sts", "AssumeRole", "RoleArn", role, "RoleSessionName", "session", "Policy", document(limit...)).ok(t).keys()
			session := &principal{world: w, keys: keys}
			want := op.aws(t, session, targets[0]).denied(t)
			require.Equal(t, want, viaAdmin(session, targets[1]), story...)
			verdicts[want]++
			continue
		}
		boundary := w.newPolicy(t, limit...)
		set := func(p *principal, statements []object) {
			p.setPolicy(t, statements...)
			w.root.query(t, "iam", "PutUserPermissionsBoundary", "UserName", p.name, "PermissionsBoundary", boundary).ok(t)
		}
		set(user, identity)
		want := op.aws(t, user, targets[0]).denied(t)
		if op.single {
			explained, _ := user.explain(t, op.action, targets[1].arn)
			require.Equal(t, want, explained, story...)
		}
		require.Equal(t, want, viaAdmin(user, targets[1]), story...)
		require.Equal(t, want, op.console(t, user, targets[2]).denied(t), story...)
		if identity[0]["NotAction"] == nil {
			set(named, append([]object{allow("cairn:*")}, identity[1:]...))
			require.Equal(t, want, viaAdmin(named, targets[3]), story...)
		}
		verdicts[want]++
	}
	t.Logf("%d denied, %d allowed", verdicts[true], verdicts[false])
	require.Len(t, verdicts, 2, "the policies must both allow and deny")
}
