package efs

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"

	"github.com/cairn-storage/cairn/account/kms"
)

// settled takes times out of an answer, which must be there.
func settled(t *testing.T, doc map[string]any) map[string]any {
	require.Greater(t, doc["CreationTime"], 1.7e9)
	delete(doc, "CreationTime")
	size := doc["SizeInBytes"].(map[string]any)
	require.Greater(t, size["Timestamp"], 1.7e9)
	delete(size, "Timestamp")
	return doc
}

func TestFileSystems(t *testing.T) {
	e := newEnv(t)
	made := settled(t, e.do(201, "POST file-systems", `{"CreationToken":"home","PerformanceMode":"generalPurpose","Tags":[{"Key":"Name","Value":"Home"}]}`))
	const id = "fs-00000000000000001"
	require.Equal(t, map[string]any{
		"OwnerId": iam.AccountID(e.alice().CanonicalID), "CreationToken": "home", "FileSystemId": id, "FileSystemArn": "arn:aws:elasticfilesystem:us-east-1:" + made["OwnerId"].(string) + ":file-system/" + id,
		"LifeCycleState": "available", "Name": "Home", "NumberOfMountTargets": 0.0, "PerformanceMode": "generalPurpose", "Encrypted": false, "ThroughputMode": "elastic",
		"SizeInBytes": map[string]any{"Value": 0.0, "ValueInIA": 0.0, "ValueInStandard": 0.0, "ValueInArchive": 0.0}, "Tags": []any{map[string]any{"Key": "Name", "Value": "Home"}},
		"FileSystemProtection": map[string]any{"ReplicationOverwriteProtection": "ENABLED"},
	}, made)
	again := e.refused(409, "FileSystemAlreadyExists", "POST file-systems", `{"CreationToken":"home"}`)
	require.Equal(t, id, again["FileSystemId"])
	require.Equal(t, "bursting", e.do(202, "PUT file-systems/"+id, `{"ThroughputMode":"bursting"}`)["ThroughputMode"])

	other := e.create("web")
	first := e.do(200, "GET file-systems?MaxItems=1", "")
	require.Equal(t, id, first["FileSystems"].([]any)[0].(map[string]any)["FileSystemId"])
	second := e.do(200, "GET file-systems?Marker="+first["NextMarker"].(string), "")
	require.Equal(t, other, second["FileSystems"].([]any)[0].(map[string]any)["FileSystemId"])
	require.NotContains(t, second, "NextMarker")
	for _, query := range []string{"CreationToken=web", "FileSystemId=" + other} {
		require.Len(t, e.do(200, "GET file-systems?"+query, "")["FileSystems"], 1)
	}

	// What is alice's is nobody else's.
	require.Empty(t, e.as("bob", 200, "GET file-systems", "")["FileSystems"])
	for _, request := range []string{"GET file-systems?FileSystemId=" + id, "DELETE file-systems/" + id, "PUT file-systems/" + id, "GET resource-tags/" + id} {
		require.Equal(t, "FileSystemNotFound", e.as("bob", 404, request, "")["ErrorCode"])
	}
	require.Contains(t, e.as("bob", 400, "POST file-systems", `{"CreationToken":"home"}`)["Message"], "another account owns this name")

	e.do(204, "DELETE file-systems/"+id, "")
	require.NoError(t, e.files.Tidy(t.Context()))
	e.refused(404, "FileSystemNotFound", "DELETE file-systems/"+id, "")
}

func TestRefusedFileSystems(t *testing.T) {
	e := newEnv(t)
	for _, body := range []string{
		``, `{`, `{"CreationToken":"a b"}`, `{"CreationToken":"fs-1"}`, `{"CreationToken":"a","Unknown":1}`, `{"CreationToken":"a","PerformanceMode":"fast"}`,
		`{"CreationToken":"a","KmsKeyId":"alias/aws/ebs"}`, `{"CreationToken":"a","Encrypted":true,"KmsKeyId":"alias/none"}`, `{"CreationToken":"a","ThroughputMode":"fast"}`,
		`{"CreationToken":"a","ThroughputMode":"provisioned"}`, `{"CreationToken":"a","ThroughputMode":"provisioned","ProvisionedThroughputInMibps":0.5}`,
		`{"CreationToken":"a","ThroughputMode":"provisioned","ProvisionedThroughputInMibps":1e9}`, `{"CreationToken":"a","ProvisionedThroughputInMibps":5}`,
		`{"CreationToken":"a","PerformanceMode":"maxIO","ThroughputMode":"elastic"}`, `{"CreationToken":"a","Tags":[{"Key":"k"},{"Key":"k"}]}`, `{"CreationToken":"a","Tags":[{"Key":"aws:k"}]}`,
	} {
		e.refused(400, "BadRequest", "POST file-systems", body)
	}
	e.refused(400, "UnsupportedAvailabilityZone", "POST file-systems", `{"CreationToken":"a","AvailabilityZoneName":"us-east-1a"}`)
	e.refused(400, "BadRequest", "GET file-systems?MaxItems=0", "")
	e.refused(400, "BadRequest", "GET file-systems?Max=1", "")
	e.refused(404, "UnknownOperationException", "GET nothing", "")
	require.Empty(t, e.do(200, "GET file-systems", "")["FileSystems"])
}

func TestThroughput(t *testing.T) {
	e := newEnv(t)
	made := e.do(201, "POST file-systems", `{"CreationToken":"a","ThroughputMode":"provisioned","ProvisionedThroughputInMibps":10.5}`)
	require.Equal(t, []any{"provisioned", 10.5}, []any{made["ThroughputMode"], made["ProvisionedThroughputInMibps"]})
	id := "file-systems/" + made["FileSystemId"].(string)
	more := e.do(202, "PUT "+id, `{"ProvisionedThroughputInMibps":20}`)
	require.Equal(t, []any{"provisioned", 20.0}, []any{more["ThroughputMode"], more["ProvisionedThroughputInMibps"]})
	e.do(202, "PUT "+id, `{"ThroughputMode":"provisioned","ProvisionedThroughputInMibps":15}`)
	require.Contains(t, e.refused(429, "TooManyRequests", "PUT "+id, `{"ProvisionedThroughputInMibps":14}`)["Message"], "once in 24 hours")
	e.refused(429, "TooManyRequests", "PUT "+id, `{"ThroughputMode":"bursting"}`)
	e.do(202, "PUT "+id, `{"ProvisionedThroughputInMibps":30}`)
	told := e.do(200, "GET file-systems", "")["FileSystems"].([]any)[0].(map[string]any)
	require.Equal(t, []any{"provisioned", 30.0}, []any{told["ThroughputMode"], told["ProvisionedThroughputInMibps"]})

	id = "file-systems/" + e.create("b")
	e.refused(400, "BadRequest", "PUT "+id, `{"ProvisionedThroughputInMibps":5}`)
	bursts := e.do(202, "PUT "+id, `{"ThroughputMode":"bursting"}`)
	require.Equal(t, "bursting", bursts["ThroughputMode"])
	require.NotContains(t, bursts, "ProvisionedThroughputInMibps")
	e.refused(429, "TooManyRequests", "PUT "+id, `{"ThroughputMode":"elastic"}`)
}

func TestEncryptedFileSystems(t *testing.T) {
	e := newEnv(t)
	key := func(token, body string) string {
		made := e.do(201, "POST file-systems", `{"CreationToken":"`+token+`","Encrypted":true`+body+`}`)
		told := e.do(200, "GET file-systems?CreationToken="+token, "")["FileSystems"].([]any)[0].(map[string]any)
		require.Equal(t, []any{true, true}, []any{made["Encrypted"], told["Encrypted"]})
		require.Equal(t, made["KmsKeyId"], told["KmsKeyId"])
		return told["KmsKeyId"].(string)
	}
	alice, err := iam.New(e.mem, [32]byte{1}).Find(t.Context(), "alice")
	require.NoError(t, err)
	byDefault, err := e.kms.Resolve(t.Context(), alice.CanonicalID, kms.EFS)
	require.NoError(t, err)
	require.Equal(t, kms.ARN("us-east-1", alice.CanonicalID, "key/"+byDefault), key("a", ""))
	own, err := e.kms.Create(t.Context(), kms.Spec{Owner: alice.CanonicalID, Alias: "own"})
	require.NoError(t, err)
	for token, name := range map[string]string{"b": "alias/own", "c": own.ID, "d": own.ARN("us-east-1")} {
		require.Equal(t, own.ARN("us-east-1"), key(token, `,"KmsKeyId":"`+name+`"`))
	}
	e.refused(409, "FileSystemAlreadyExists", "POST file-systems", `{"CreationToken":"a","Encrypted":true}`)
	e.create("plain")
	e.refused(409, "FileSystemAlreadyExists", "POST file-systems", `{"CreationToken":"plain","Encrypted":true}`)
	_, err = e.kms.Disable(t.Context(), own.ID)
	require.NoError(t, err)
	e.refused(400, "BadRequest", "POST file-systems", `{"CreationToken":"e","Encrypted":true,"KmsKeyId":"alias/own"}`)
}

func TestTags(t *testing.T) {
	e := newEnv(t)
	id := e.create("home")
	e.do(200, "POST resource-tags/"+id, `{"Tags":[{"Key":"b","Value":"1"},{"Key":"a","Value":"1"},{"Key":"c","Value":"1"}]}`)
	e.do(200, "POST resource-tags/"+id, `{"Tags":[{"Key":"a","Value":"2"}]}`)
	e.do(200, "DELETE resource-tags/"+id+"?tagKeys=b&tagKeys=none", "")
	require.Equal(t, map[string]any{"Tags": []any{map[string]any{"Key": "a", "Value": "2"}, map[string]any{"Key": "c", "Value": "1"}}}, e.do(200, "GET resource-tags/"+id, ""))
	one := map[string]any{"Tags": []any{map[string]any{"Key": "a", "Value": "2"}}, "NextToken": "a"}
	require.Equal(t, one, e.do(200, "GET resource-tags/"+id+"?MaxResults=1", ""))
	require.Equal(t, one, e.do(200, "GET resource-tags/arn%3Aaws%3Aelasticfilesystem%3Aus-east-1%3A"+iam.AccountID(e.alice().CanonicalID)+"%3Afile-system%2F"+id+"?MaxResults=1", ""))
}

func TestAccessPoints(t *testing.T) {
	e := newEnv(t)
	fs := e.create("home")
	const rest = `"FileSystemId":"fs-00000000000000001","PosixUser":{"Uid":1000,"Gid":0,"SecondaryGids":[7]},
		"RootDirectory":{"Path":"/a/b","CreationInfo":{"OwnerUid":0,"OwnerGid":2,"Permissions":"750"}}}`
	made := e.do(200, "POST access-points", `{"ClientToken":"t","Tags":[{"Key":"Name","Value":"web"}],`+rest)
	id := made["AccessPointId"].(string)
	require.Regexp(t, "^fsap-[0-9a-f]{17}$", id)
	require.Equal(t, map[string]any{
		"ClientToken": "t", "Name": "web", "Tags": []any{map[string]any{"Key": "Name", "Value": "web"}}, "AccessPointId": id,
		"AccessPointArn": "arn:aws:elasticfilesystem:us-east-1:" + iam.AccountID(e.alice().CanonicalID) + ":access-point/" + id, "FileSystemId": fs, "OwnerId": made["OwnerId"],
		"PosixUser":     map[string]any{"Uid": 1000.0, "Gid": 0.0, "SecondaryGids": []any{7.0}},
		"RootDirectory": map[string]any{"Path": "/a/b", "CreationInfo": map[string]any{"OwnerUid": 0.0, "OwnerGid": 2.0, "Permissions": "0750"}}, "LifeCycleState": "available",
	}, made)
	require.Equal(t, id, e.refused(409, "AccessPointAlreadyExists", "POST access-points", `{"ClientToken":"t",`+rest)["AccessPointId"])
	whole := e.do(200, "POST access-points", `{"ClientToken":"u","FileSystemId":"`+fs+`"}`)
	require.Equal(t, map[string]any{"Path": "/"}, whole["RootDirectory"])
	e.do(200, "POST resource-tags/"+id, `{"Tags":[{"Key":"Name","Value":"www"}]}`)
	for query, n := range map[string]int{"": 2, "?FileSystemId=" + fs: 2, "?AccessPointId=" + id: 1, "?MaxResults=1": 1} {
		require.Len(t, e.do(200, "GET access-points"+query, "")["AccessPoints"], n, query)
	}
	require.Equal(t, "AccessPointNotFound", e.as("bob", 404, "DELETE access-points/"+id, "")["ErrorCode"])
	e.do(204, "DELETE access-points/"+id, "")
	e.refused(404, "AccessPointNotFound", "GET access-points?AccessPointId="+id, "")

	for _, body := range []string{
		`"PosixUser":{"Uid":1}`, `"PosixUser":{"Uid":-1,"Gid":1}`, `"RootDirectory":{"Path":"a"}`, `"RootDirectory":{"Path":"/a/../b"}`, `"RootDirectory":{"Path":"/a/"}`,
		`"RootDirectory":{"Path":"/a/b/c/d/e"}`, `"RootDirectory":{"Path":"/a","CreationInfo":{"OwnerUid":0,"OwnerGid":0,"Permissions":"9"}}`,
	} {
		e.refused(400, "BadRequest", "POST access-points", `{"ClientToken":"v","FileSystemId":"`+fs+`",`+body+`}`)
	}
	require.Len(t, e.do(200, "GET access-points", "")["AccessPoints"], 1)
}
