package ec2

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/api/access/accesstest"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
)

// The resources of alice's that requests name, with $V and $S for the ids.
const (
	theVolume   = "arn:aws:ec2:us-east-1:ALICE:volume/$V"
	newVolume   = "arn:aws:ec2:us-east-1:ALICE:volume/${*}"
	theSnapshot = "arn:aws:ec2:us-east-1::snapshot/$S"
	newSnapshot = "arn:aws:ec2:us-east-1::snapshot/${*}"
	theInstance = "arn:aws:ec2:us-east-1:ALICE:instance/i-$V"
)

// sample is a request for an operation, and the resources on which it needs its action.
type sample struct {
	form      string
	resources []string
}

func ofVolume(more string) sample   { return sample{"VolumeId=$V" + more, []string{theVolume}} }
func ofSnapshot(more string) sample { return sample{"SnapshotId=$S" + more, []string{theSnapshot}} }

// samples has the operations that need parameters. All others are about no resource.
var samples = map[string]sample{
	"CreateVolume":            {"AvailabilityZone=us-east-1a&SnapshotId=$S", []string{newVolume, theSnapshot}},
	"CopyVolumes":             {"SourceVolumeId=$V", []string{newVolume, theVolume}},
	"DeleteVolume":            ofVolume(""),
	"DescribeVolumeAttribute": ofVolume("&Attribute=autoEnableIO"),
	"ModifyVolumeAttribute":   ofVolume("&AutoEnableIO.Value=true"),
	"EnableVolumeIO":          ofVolume(""),
	"ModifyVolume":            ofVolume("&Size=2"),
	"AttachVolume":            {"VolumeId=$V&InstanceId=i-$V&Device=/dev/sdf", []string{theVolume, theInstance}},
	"DetachVolume":            {"VolumeId=$V", []string{theVolume, theInstance}},

	"CreateSnapshot":            {"VolumeId=$V", []string{theVolume, newSnapshot}},
	"CreateSnapshots":           {"InstanceSpecification.InstanceId=i-$V", []string{theInstance, theVolume, newSnapshot}},
	"CopySnapshot":              {"SourceSnapshotId=$S&SourceRegion=us-east-1", []string{theSnapshot, newSnapshot}},
	"DeleteSnapshot":            ofSnapshot(""),
	"DescribeSnapshotAttribute": ofSnapshot("&Attribute=createVolumePermission"),
	"ModifySnapshotAttribute":   ofSnapshot("&CreateVolumePermission.Add.1.UserId=BOB"),
	"ResetSnapshotAttribute":    ofSnapshot("&Attribute=createVolumePermission"),
	"LockSnapshot":              ofSnapshot("&LockMode=governance&LockDuration=1"),
	"UnlockSnapshot":            ofSnapshot(""),
	"ModifySnapshotTier":        ofSnapshot(""),
	"RestoreSnapshotTier":       ofSnapshot("&PermanentRestore=true"),

	"RestoreVolumeFromRecycleBin":   ofVolume(""),
	"RestoreSnapshotFromRecycleBin": ofSnapshot(""),
	"EnableFastSnapshotRestores":    {"SourceSnapshotId.1=$S&AvailabilityZone.1=us-east-1a", []string{theSnapshot}},
	"DisableFastSnapshotRestores":   {"SourceSnapshotId.1=$S&AvailabilityZone.1=us-east-1a", []string{theSnapshot}},
	"CreateTags":                    {"ResourceId.1=$V&ResourceId.2=$S&Tag.1.Key=a", []string{theVolume, theSnapshot}},
	"DeleteTags":                    {"ResourceId.1=$V&ResourceId.2=$S&Tag.1.Key=team", []string{theVolume, theSnapshot}},

	"EnableSnapshotBlockPublicAccess": {form: "State=block-new-sharing"},
	"ModifyEbsDefaultKmsKeyId":        {form: "KmsKeyId=alias/aws/ebs"},
	"CreateClientCertificate":         {form: "PublicKey=MCowBQYDK2VwAyEAGb9ECWmEzf6FQbrBZ9w7lshQhqowtrbLDFw4rXAxZuE%3D"}, // of RFC 8410
}

var (
	anID  = regexp.MustCompile(`(vol|snap)-[0-9a-f]{17}`)
	aCode = regexp.MustCompile(`<Code>(.*)</Code>`)
)

// furnish gives alice a volume and a snapshot of it, both with the tag team=red, and returns
// what puts their ids for $V and $S.
func (e *env) furnish(attached bool) *strings.Replacer {
	const tags = "&TagSpecification.1.Tag.1.Key=team&TagSpecification.1.Tag.1.Value=red&TagSpecification.1.ResourceType="
	v := anID.FindString(e.requireCode("", "alice", "Action=CreateVolume&AvailabilityZone=us-east-1a&Size=1&VolumeType=gp3"+tags+"volume"))
	s := anID.FindString(e.requireCode("", "alice", "Action=CreateSnapshot&VolumeId="+v+tags+"snapshot"))
	if attached {
		e.requireCode("", "alice", "Action=AttachVolume&Device=/dev/sdf&VolumeId="+v+"&InstanceId=i-"+v)
	}
	return strings.NewReplacer("$V", v, "$S", s)
}

// ask sends a form of a caller's, and returns the error's code, "" for none, and the answer.
func (e *env) ask(c iamtest.Caller, form string) (code, doc string) {
	headers := []string{"Content-Type", "application/x-www-form-urlencoded"}
	if c.Token != "" {
		headers = append(headers, "X-Amz-Security-Token", c.Token)
	}
	w := accesstest.Call(e, iam.Key{ID: c.AccessKey, Secret: c.Secret}, Service, "POST", "/", e.numbers.Replace(form), headers...)
	if m := aCode.FindStringSubmatch(w.Body.String()); m != nil {
		code = m[1]
	}
	return code, w.Body.String()
}

// presigned is ask with the form and the signature in a URL.
func (e *env) presigned(c iamtest.Caller, form string) (code string) {
	r := httptest.NewRequest("GET", "http://cairn.test/?X-Amz-Expires=60&"+e.numbers.Replace(form), nil)
	credentials := aws.Credentials{AccessKeyID: c.AccessKey, SecretAccessKey: c.Secret, SessionToken: c.Token}
	url, _, err := v4.NewSigner().PresignHTTP(ctx, credentials, r, fmt.Sprintf("%x", sha256.Sum256(nil)), Service, "us-east-1", time.Now())
	require.NoError(e.t, err)
	r, w := httptest.NewRequest("GET", url, nil), httptest.NewRecorder()
	r.RequestURI = r.URL.RequestURI()
	e.ServeHTTP(w, r)
	return aCode.FindStringSubmatch(w.Body.String())[1]
}

// state returns all that alice can be told of what she has.
func (e *env) state() (all string) {
	for _, action := range slices.Sorted(maps.Keys(operations)) {
		if _, named := samples[action]; !named && (strings.HasPrefix(action, "Describe") || strings.HasPrefix(action, "Get")) {
			all += e.requireCode("", "alice", "Action="+action)
		}
	}
	return all
}

// eachOperation runs f with a form for every operation that there is.
func eachOperation(t *testing.T, f func(t *testing.T, e *env, action string, x sample)) {
	for action := range operations {
		t.Run(action, func(t *testing.T) {
			e, x := newEnv(t), samples[action]
			ids := e.furnish(action == "DetachVolume" || action == "CreateSnapshots" || action == "DescribeInstances")
			x.form, x.resources = ids.Replace("Action="+action+"&"+x.form), slices.Clone(x.resources)
			for i, r := range x.resources {
				x.resources[i] = ids.Replace(r)
			}
			f(t, e, action, x)
		})
	}
}

// TestMatrix sends every operation as every kind of caller, with DryRun (EB-15) and without.
func TestMatrix(t *testing.T) {
	eachOperation(t, func(t *testing.T, e *env, action string, x sample) {
		before, first := e.state(), true
		for _, c := range e.world.Matrix("alice", "ec2:"+action) {
			dry, _ := e.ask(c.Caller, x.form+"&DryRun=true")
			require.Equal(t, dry, e.presigned(c.Caller, x.form+"&DryRun=true"), c.Name)
			if c.Want == iamtest.Allowed && first {
				require.Equal(t, "DryRunOperation", dry, c.Name)
				require.Equal(t, before, e.state(), "refusals and dry runs change nothing")
				first = false
			}
			code, doc := e.ask(c.Caller, x.form)
			switch c.Want {
			case iamtest.Allowed:
				require.NotContains(t, []string{"UnauthorizedOperation", "AuthFailure", "InternalError"}, code, "%s: %s", c.Name, doc)
			case iamtest.Denied:
				require.Equal(t, [2]string{"UnauthorizedOperation", "UnauthorizedOperation"}, [2]string{code, dry}, c.Name)
				require.Contains(t, doc, "User: "+c.ARN+" is not authorized to perform: ec2:"+action)
			case iamtest.Unauthenticated:
				require.Contains(t, []string{"AuthFailure", "RequestExpired"}, code, c.Name)
				require.Equal(t, code, dry, c.Name)
			case iamtest.Stranger:
				if len(x.resources) == 0 {
					require.NotRegexp(t, anID, doc)
				} else {
					require.Regexp(t, `does not exist|no volume is attached`, doc)
					require.Equal(t, code, dry)
				}
			}
		}
	})
}

// allowing returns a user of alice's who has actions on resources, if a condition holds.
func (e *env) allowing(actions string, resources []string, condition string) iamtest.Caller {
	list := func(s []string) []byte {
		b, _ := json.Marshal(s)
		return b
	}
	if condition != "" {
		condition = `,"Condition":` + condition
	}
	policy := fmt.Sprintf(`{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":%s,"Resource":%s%s}}`, list(strings.Fields(actions)), list(resources), condition)
	return e.world.User("alice", iamtest.Inline(e.numbers.Replace(policy)))
}

// TestResources: an operation needs its action on each of its resources, and on no other. One
// without any is not allowed by a policy that names some.
func TestResources(t *testing.T) {
	eachOperation(t, func(t *testing.T, e *env, action string, x sample) {
		try := func(resources ...string) string {
			code, _ := e.ask(e.allowing("ec2:"+action, append(resources, "arn:aws:ec2:*:*:image/*"), ""), x.form+"&DryRun=true")
			return code
		}
		if len(x.resources) == 0 {
			require.Equal(t, "UnauthorizedOperation", try("arn:aws:ec2:*:*:volume/*", "arn:aws:ec2:*::snapshot/*"))
			return
		}
		require.Equal(t, "DryRunOperation", try(x.resources...))
		for i, r := range x.resources {
			require.Equal(t, "UnauthorizedOperation", try(slices.Delete(slices.Clone(x.resources), i, i+1)...), "without %s", r)
		}
	})
}
