package efs

import (
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/api/access/accesstest"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/fileapi/catalog"
)

// send does a request of a caller's, "METHOD PATH BODY".
func (e *env) send(c iamtest.Caller, request string) *httptest.ResponseRecorder {
	method, rest, _ := strings.Cut(request, " ")
	path, body, _ := strings.Cut(rest, " ")
	var token []string
	if c.Token != "" {
		token = []string{"X-Amz-Security-Token", c.Token}
	}
	return accesstest.Call(e, iam.Key{ID: c.AccessKey, Secret: c.Secret}, Service, method, prefix+path, body, token...)
}

// may reports whether a request is done. If not, it must have been refused for want of permission.
func (e *env) may(c iamtest.Caller, request string) bool {
	e.t.Helper()
	w := e.send(c, request)
	if w.Code >= 300 {
		require.Contains(e.t, w.Body.String(), `"AccessDeniedException","Message":"User: `+c.ARN+` is not authorized to perform: elasticfilesystem:`, request)
	}
	return w.Code < 300
}

// user makes one of alice's with statements.
func (e *env) user(statements ...string) iamtest.Caller {
	return e.world.User("alice", iamtest.Inline(`{"Version":"2012-10-17","Statement":[`+strings.Join(statements, ",")+`]}`))
}

func allow(action, resource, condition string) string {
	return fmt.Sprintf(`{"Effect":"Allow","Action":"elasticfilesystem:%s","Resource":%q,"Condition":{%s}}`, action, resource, condition)
}

// furnish makes a filesystem of alice's with all that a request has a word in capitals for, and returns
// the request with their ids.
func (e *env) furnish(name, request string) string {
	fs := e.create(name)
	ids := []string{"FS", fs, "NAME", name + "-new", "SUBNET", subnetOf("a")}
	if strings.Contains(request, "POINT") {
		ids = append(ids, "POINT", e.do(200, "POST access-points", `{"ClientToken":"t","FileSystemId":"`+fs+`"}`)["AccessPointId"].(string))
	}
	if strings.Contains(request, "TARGET") {
		ids = append(ids, "TARGET", e.do(200, "POST mount-targets", `{"FileSystemId":"`+fs+`","SubnetId":"`+subnetOf("a")+`"}`)["MountTargetId"].(string))
	}
	if strings.Contains(request, "REPLICATED") {
		e.do(200, "POST file-systems/"+fs+"/replication-configuration", `{"Destinations":[{}]}`)
		ids = append(ids, "REPLICATED", fs)
	}
	e.do(200, "PUT file-systems/"+fs+"/policy", policyOf(`{"Effect":"Deny","Principal":"*","Action":"elasticfilesystem:ClientWrite"}`))
	return strings.NewReplacer(ids...).Replace(request)
}

// policyOf returns the body of PutFileSystemPolicy.
func policyOf(statement string) string {
	b, _ := json.Marshal(map[string]string{"Policy": `{"Version":"2012-10-17","Statement":[` + statement + `]}`})
	return string(b)
}

// samples are requests of each operation, one for each way to name what it is about.
var samples = map[string][]string{
	"CreateFileSystem":    {`POST file-systems {"CreationToken":"NAME"}`},
	"DescribeFileSystems": {"GET file-systems", "GET file-systems?FileSystemId=FS"},
	"UpdateFileSystem":    {`PUT file-systems/FS {"ThroughputMode":"bursting"}`},
	"DeleteFileSystem":    {"DELETE file-systems/FS"},

	"CreateAccessPoint":    {`POST access-points {"ClientToken":"t","FileSystemId":"FS"}`},
	"DescribeAccessPoints": {"GET access-points", "GET access-points?FileSystemId=FS", "GET access-points?AccessPointId=POINT"},
	"DeleteAccessPoint":    {"DELETE access-points/POINT"},

	"CreateMountTarget":                 {`POST mount-targets {"FileSystemId":"FS","SubnetId":"SUBNET"}`},
	"DescribeMountTargets":              {"GET mount-targets?FileSystemId=FS", "GET mount-targets?AccessPointId=POINT", "GET mount-targets?MountTargetId=TARGET"},
	"DeleteMountTarget":                 {"DELETE mount-targets/TARGET"},
	"DescribeMountTargetSecurityGroups": {"GET mount-targets/TARGET/security-groups"},
	"ModifyMountTargetSecurityGroups":   {"PUT mount-targets/TARGET/security-groups {}"},

	"PutFileSystemPolicy":      {"PUT file-systems/FS/policy " + policyOf(`{"Effect":"Allow","Principal":"*","Action":"elasticfilesystem:ClientMount"}`)},
	"DescribeFileSystemPolicy": {"GET file-systems/FS/policy"},
	"DeleteFileSystemPolicy":   {"DELETE file-systems/FS/policy"},

	"TagResource":         {`POST resource-tags/FS {"Tags":[{"Key":"a","Value":"b"}]}`, `POST resource-tags/POINT {"Tags":[{"Key":"a","Value":"b"}]}`},
	"UntagResource":       {"DELETE resource-tags/FS?tagKeys=a", "DELETE resource-tags/POINT?tagKeys=a"},
	"ListTagsForResource": {"GET resource-tags/FS", "GET resource-tags/POINT"},
	"CreateTags":          {`POST create-tags/FS {"Tags":[{"Key":"a","Value":"b"}]}`},
	"DeleteTags":          {`POST delete-tags/FS {"TagKeys":["a"]}`},
	"DescribeTags":        {"GET tags/FS"},

	"DescribeLifecycleConfiguration": {"GET file-systems/FS/lifecycle-configuration"},
	"PutLifecycleConfiguration":      {`PUT file-systems/FS/lifecycle-configuration {"LifecyclePolicies":[]}`},
	"DescribeBackupPolicy":           {"GET file-systems/FS/backup-policy"},
	"PutBackupPolicy":                {`PUT file-systems/FS/backup-policy {"BackupPolicy":{"Status":"ENABLED"}}`},
	"UpdateFileSystemProtection":     {`PUT file-systems/FS/protection {"ReplicationOverwriteProtection":"DISABLED"}`},
	"DescribeAccountPreferences":     {"GET account-preferences"},
	"PutAccountPreferences":          {`PUT account-preferences {"ResourceIdType":"LONG_ID"}`},

	"DescribeReplicationConfigurations": {"GET file-systems/replication-configurations", "GET file-systems/replication-configurations?FileSystemId=REPLICATED"},
	"CreateReplicationConfiguration":    {`POST file-systems/FS/replication-configuration {"Destinations":[{}]}`},
	"DeleteReplicationConfiguration":    {"DELETE file-systems/REPLICATED/replication-configuration"},
}

// stored returns the versions of all filesystems of alice's.
func (e *env) stored() (versions []string) {
	all, err := e.files.List(e.t.Context(), e.alice().CanonicalID)
	require.NoError(e.t, err)
	for _, f := range all {
		versions = append(versions, fmt.Sprint(f.ID(), f.Version()))
	}
	return versions
}

func (e *env) alice() iam.Account {
	a, err := e.world.IAM.Find(e.t.Context(), "alice")
	require.NoError(e.t, err)
	return a
}

// D.2: every operation answers every kind of caller as its action is allowed.
func TestMatrix(t *testing.T) {
	for _, op := range operations {
		t.Run(op.name, func(t *testing.T) {
			require.NotEmpty(t, samples[op.name], "a new operation needs a sample")
			e, needs := newEnv(t), []string{Service + ":" + op.name}
			if op.name == "CreateReplicationConfiguration" {
				needs = append(needs, Service+":ReplicationRead", Service+":CreateFileSystem")
			}
			for i, c := range e.world.Matrix("alice", needs...) {
				for j, sample := range samples[op.name] {
					request := e.furnish(fmt.Sprint("home", i, "-", j), sample)
					before := e.stored()
					switch c.Want {
					case iamtest.Allowed:
						w := e.send(c.Caller, request)
						require.Equal(t, op.status, w.Code, "%s: %s", c.Name, w.Body)
						continue
					case iamtest.Denied:
						require.False(t, e.may(c.Caller, request), c.Name)
					case iamtest.Stranger:
						w := e.send(c.Caller, request)
						require.True(t, w.Code == 404 || request == sample || op.name == "CreateFileSystem", w.Body)
						require.NotContains(t, w.Body.String(), iam.AccountID(e.alice().CanonicalID))
					case iamtest.Unauthenticated:
						w := e.send(c.Caller, request)
						require.Regexp(t, "InvalidSignature|UnrecognizedClient|ExpiredToken", w.Body.String(), c.Name)
					}
					require.Equal(t, before, e.stored(), c.Name)
				}
			}
		})
	}
}

// D.3: resources, their tags, and the keys of requests.
func TestResourcesAndKeys(t *testing.T) {
	e := newEnv(t)
	const red = `"Tags":[{"Key":"Team","Value":"red"}]`
	made := e.do(201, "POST file-systems", `{"CreationToken":"red",`+red+`}`)
	fs, arn, other := made["FileSystemId"].(string), made["FileSystemArn"].(string), e.create("other")
	point := e.do(200, "POST access-points", `{"ClientToken":"t","FileSystemId":"`+other+`",`+red+`}`)
	const onCreate = `"StringLike":{"elasticfilesystem:CreateAction":"Create*"}`
	for name, x := range map[string]struct {
		statements []string
		yes, no    []string
	}{
		"one filesystem": {
			[]string{allow("*", arn, "")},
			[]string{"GET tags/" + fs, "GET file-systems?FileSystemId=" + fs},
			[]string{"GET tags/" + other, "GET file-systems", "GET tags/fs-00000000000000099", "GET access-points?AccessPointId=fsap-0", "DELETE mount-targets/fsmt-0"},
		},
		"one access point": {
			[]string{allow("*", point["AccessPointArn"].(string), "")},
			[]string{"GET resource-tags/" + point["AccessPointId"].(string)},
			[]string{"GET resource-tags/" + other, "GET mount-targets?AccessPointId=" + point["AccessPointId"].(string)},
		},
		"resource tag": {
			[]string{allow("*", "*", `"StringEquals":{"aws:ResourceTag/team":"red"}`)},
			[]string{"GET resource-tags/" + fs, "GET resource-tags/" + point["AccessPointId"].(string)},
			[]string{"GET resource-tags/" + other, "POST resource-tags/" + other + " {" + red + "}"},
		},
		"tag keys": {
			[]string{allow("*", "*", `"ForAllValues:StringEquals":{"aws:TagKeys":"Note"}`)},
			[]string{"DELETE resource-tags/" + fs + "?tagKeys=Note"},
			[]string{"DELETE resource-tags/" + fs + "?tagKeys=Note&tagKeys=Team", "POST delete-tags/" + fs + ` {"TagKeys":["Team"]}`, "POST create-tags/" + fs + " {" + red + "}"},
		},
		"no tags on create": {
			[]string{allow("Create*", "*", "")},
			[]string{`POST file-systems {"CreationToken":"a"}`},
			[]string{`POST file-systems {"CreationToken":"b",` + red + `}`, `POST access-points {"ClientToken":"b","FileSystemId":"` + fs + `",` + red + `}`},
		},
		"tags on create only": {
			[]string{allow("Create*", "*", `"StringEquals":{"aws:RequestTag/Team":"red"}`), allow("TagResource", "*", onCreate)},
			[]string{`POST file-systems {"CreationToken":"c",` + red + `}`, `POST access-points {"ClientToken":"c","FileSystemId":"` + fs + `",` + red + `}`},
			[]string{`POST file-systems {"CreationToken":"d"}`, "POST resource-tags/" + other + " {" + red + "}"},
		},
		"encrypted": {
			[]string{allow("CreateFileSystem", "*", `"Bool":{"elasticfilesystem:Encrypted":"true"}`)},
			[]string{`POST file-systems {"CreationToken":"e","Encrypted":true}`},
			[]string{`POST file-systems {"CreationToken":"f"}`},
		},
	} {
		c := e.user(x.statements...)
		for _, request := range x.yes {
			require.True(t, e.may(c, request), "%s: %s", name, request)
		}
		for _, request := range x.no {
			require.False(t, e.may(c, request), "%s: %s", name, request)
		}
	}
}

// A replica has its original's data and not its policy, so making one takes more than the operation's action.
func TestReplicationIsNoWayRound(t *testing.T) {
	e := newEnv(t)
	fs, to, named := e.create("home"), e.create("copy"), e.create("home-replica")
	e.do(200, "PUT file-systems/"+to+"/protection", `{"ReplicationOverwriteProtection":"DISABLED"}`)
	replicate := func(c iamtest.Caller, from, destination string) bool {
		return e.may(c, "POST file-systems/"+from+`/replication-configuration {"Destinations":[{"FileSystemId":"`+destination+`"}]}`)
	}
	base, read := allow("CreateReplicationConfiguration", "*", ""), allow("ReplicationRead", "*", "")
	require.False(t, replicate(e.user(base, allow("ReplicationWrite", "*", "")), fs, to))
	require.False(t, replicate(e.user(base, read, allow("ReplicationWrite", "arn:*/"+named, "")), fs, to))
	require.False(t, replicate(e.user(base, read), to, ""), "it would make a filesystem")
	require.False(t, replicate(e.user(base, read, allow("CreateFileSystem", "*", "")), fs, ""), "it would take the one of that name")
	require.True(t, replicate(e.user(base, read, allow("ReplicationWrite", "arn:*/"+to, "")), fs, to))
}

// KM-8: the context of a replica's key has its own name, which a key's policy may treat otherwise.
func TestReplicationIsNoWayRoundAKey(t *testing.T) {
	e := newEnv(t)
	fs := e.do(201, "POST file-systems", `{"CreationToken":"home","Encrypted":true}`)["FileSystemId"].(string)
	request := "POST file-systems/" + fs + `/replication-configuration {"Destinations":[{}]}`
	all := iamtest.Policy("Allow", "*", "*")
	w := e.send(e.world.User("alice", iamtest.Inline(all, iamtest.Policy("Deny", "kms:Decrypt", "*"))), request)
	require.Contains(t, w.Body.String(), "kms:Decrypt")
	require.Equal(t, 200, e.send(e.world.User("alice", iamtest.Inline(all)), request).Code)
}

// EF-46; a filesystem's policy rules the API, too, and has nothing in it that cannot apply.
func TestPolicyRulesTheAPI(t *testing.T) {
	e := newEnv(t)
	fs := e.create("home")
	path := "file-systems/" + fs + "/policy"
	admin, nobody := e.user(allow("*", "*", "")), e.world.User("alice", iamtest.Inline())
	e.do(200, "PUT "+path, policyOf(`{"Effect":"Allow","Principal":{"AWS":"`+nobody.ARN+`"},"Action":"elasticfilesystem:Describe*"}`))
	require.True(t, e.may(nobody, "GET "+path))
	require.False(t, e.may(nobody, "DELETE "+path))

	lock := policyOf(`{"Effect":"Deny","Principal":"*","Action":"*"}`)
	require.Contains(t, e.send(admin, "PUT "+path+" "+lock).Body.String(), "InvalidPolicyException")
	require.True(t, e.may(admin, "PUT "+path+` {"BypassPolicyLockoutSafetyCheck":true,`+lock[1:]))
	require.False(t, e.may(admin, "DELETE "+path))
	e.refused(403, "AccessDeniedException", "DELETE file-systems/"+fs, "")
	e.do(200, "DELETE "+path, "") // the account's root

	for _, statement := range []string{
		`"Principal":"*","Action":"elasticfilesystem:ClientWrit"`,
		`"Principal":"*","Action":"s3:*"`,
		`"Principal":{"AWS":"` + nobody.ARN + `x"},"Action":"*"`,
		`"Principal":"*","Action":"*","Resource":"arn:aws:elasticfilesystem:us-east-1:111111111111:file-system/` + fs + `"`,
		`"Principal":"*","Action":"elasticfilesystem:Client*","Resource":"arn:aws:elasticfilesystem:us-east-1:000000000000:*"`,
		`"Principal":"*","Action":"*","Condition":{"Bool":{"aws:SecureTransprt":"false"}}`,
		`"Principal":"*","Action":"*","Condition":{"StringLike":{"elasticfilesystem:AccessPoint":"*"}}`,
	} {
		e.refused(400, "InvalidPolicyException", "PUT "+path, policyOf(`{"Effect":"Deny",`+statement+`}`))
	}

	f, err := e.files.Find(t.Context(), fs)
	require.NoError(t, err)
	const former = `{"Version":"2012-10-17","Statement":{"Effect":"Deny","Principal":"alice","Action":"*"}}`
	require.NoError(t, e.files.Change(t.Context(), f, func(s *catalog.Settings) error { s.FormerPolicy = former; return nil }))
	require.Equal(t, former, e.do(200, "GET "+path, "")["Policy"])
	require.True(t, e.may(admin, "DELETE "+path), "a former policy is about mounts only")
	e.refused(404, "PolicyNotFound", "GET "+path, "")
}

func TestQuotaOfFilesystems(t *testing.T) {
	e := newEnv(t)
	require.NoError(t, e.world.IAM.SetQuota(t.Context(), e.alice(), iam.Quota{Filesystems: 2}))
	first, root := e.create("first"), e.world.Root("alice")
	var racing sync.WaitGroup
	codes := make([]int, 8)
	for i := range codes {
		racing.Go(func() { codes[i] = e.send(root, fmt.Sprintf(`POST file-systems {"CreationToken":"n%d"}`, i)).Code })
	}
	racing.Wait()
	require.ElementsMatch(t, []int{201, 403, 403, 403, 403, 403, 403, 403}, codes)
	e.refused(403, "FileSystemLimitExceeded", "POST file-systems", `{"CreationToken":"more"}`)
	e.refused(403, "FileSystemLimitExceeded", "POST file-systems/"+first+"/replication-configuration", `{"Destinations":[{}]}`)
	e.refused(409, "FileSystemAlreadyExists", "POST file-systems", `{"CreationToken":"first"}`)
	e.as("bob", 201, "POST file-systems", `{"CreationToken":"bobs"}`)
	e.do(204, "DELETE file-systems/"+first, "")
	e.create("more")
}
