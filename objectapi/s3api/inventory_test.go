package s3api

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
)

func inventoryOf(id string, format types.InventoryFormat, versions types.InventoryIncludedObjectVersions, fields ...types.InventoryOptionalField) *types.InventoryConfiguration {
	return &types.InventoryConfiguration{
		Id: &id, IsEnabled: aws.Bool(true), IncludedObjectVersions: versions, OptionalFields: fields,
		Schedule: &types.InventorySchedule{Frequency: types.InventoryFrequencyDaily},
		Destination: &types.InventoryDestination{S3BucketDestination: &types.InventoryS3BucketDestination{
			Bucket: aws.String("arn:aws:s3:::reports"), Format: format, Prefix: aws.String("inv"),
		}},
	}
}

func (e *env) putInventory(bucket string, c *types.InventoryConfiguration) {
	_, err := e.alice().PutBucketInventoryConfiguration(e.t.Context(),
		&s3.PutBucketInventoryConfigurationInput{Bucket: &bucket, Id: c.Id, InventoryConfiguration: c})
	require.NoError(e.t, err)
}

// reportsBucket makes a destination for the bucket "source" with the policy of AWS's guide.
func (e *env) reportsBucket() {
	e.succeeds("PUT", "/"+e.bucket("reports")+"?policy", fmt.Appendf(nil, `{"Version": "2012-10-17", "Statement": [{
		"Effect": "Allow", "Principal": {"Service": "s3.amazonaws.com"}, "Action": "s3:PutObject", "Resource": "arn:aws:s3:::reports/*",
		"Condition": {"ArnLike": {"aws:SourceArn": "arn:aws:s3:::source"},
			"StringEquals": {"aws:SourceAccount": %q, "s3:x-amz-acl": "bucket-owner-full-control"}}}]}`, e.account(e.key)))
}

// awaitReport waits for a report of one data file, and returns its schema and that file's key.
func (e *env) awaitReport(id string) (schema, dataKey string) {
	var keys []types.Object
	require.Eventually(e.t, func() bool {
		out, err := e.alice().ListObjectsV2(e.t.Context(), &s3.ListObjectsV2Input{Bucket: aws.String("reports"), Prefix: aws.String("inv/source/" + id + "/")})
		if err == nil {
			keys = out.Contents
		}
		return len(keys) == 4
	}, time.Minute, 5*time.Millisecond)
	for i, name := range []string{`\d{4}-\d\d-\d\dT\d\d-\d\dZ/manifest.checksum`, `.*Z/manifest.json`, `data/[-0-9a-f]{36}\.(csv.gz|parquet)`, `hive/dt=[-\d]{16}/symlink.txt`} {
		require.Regexp(e.t, "^inv/source/"+id+"/"+name+"$", *keys[i].Key)
	}
	var manifest struct {
		FileSchema string
		Files      []struct{ Key string }
	}
	require.NoError(e.t, json.Unmarshal(e.get("reports", *keys[1].Key), &manifest))
	require.Equal(e.t, "s3://reports/"+manifest.Files[0].Key+"\n", string(e.get("reports", *keys[3].Key)))
	return manifest.FileSchema, manifest.Files[0].Key
}

func TestInventoryConfigurations(t *testing.T) {
	e := newEnv(t)
	b := e.bucket("source")
	c := inventoryOf("one", "Parquet", "All", "Size", "ETag")
	c.IsEnabled, c.Filter = aws.Bool(false), &types.InventoryFilter{Prefix: aws.String("logs/")}
	c.Destination.S3BucketDestination.Encryption = &types.InventoryEncryption{SSES3: &types.SSES3{}}
	e.putInventory(b, c)
	got, err := e.alice().GetBucketInventoryConfiguration(t.Context(), &s3.GetBucketInventoryConfigurationInput{Bucket: &b, Id: c.Id})
	require.NoError(t, err)
	require.Equal(t, c, got.InventoryConfiguration)
	list, err := e.alice().ListBucketInventoryConfigurations(t.Context(), &s3.ListBucketInventoryConfigurationsInput{Bucket: &b})
	require.NoError(t, err)
	require.Equal(t, []types.InventoryConfiguration{*c}, list.InventoryConfigurationList)
	e.succeeds("DELETE", "/source?inventory&id=one", nil)
	e.failsWith("404 NoSuchConfiguration", "GET", "/source?inventory&id=one", "")
}

// TestInventory proves S3-16: reports are made, and read with Select.
func TestInventory(t *testing.T) {
	now := func() time.Time { return time.Date(2130, 1, 2, 3, 4, 5, 0, time.UTC) }
	e := newEnv(t)
	e.mem.SetClock(now)
	e.reportsBucket()
	b := e.bucket("source")
	e.put(b, "a b+\"é\"/,", []byte("1"))
	e.succeeds("PUT", "/source?versioning", []byte("<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"))
	e.succeeds("PUT", "/source?object-lock", []byte("<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>"))
	e.succeeds("PUT", "/source?lifecycle", []byte(`<LifecycleConfiguration><Rule><Status>Enabled</Status>
		<Filter><Prefix>kept</Prefix></Filter><Expiration><Days>10</Days></Expiration></Rule></LifecycleConfiguration>`))
	gone := *e.put(b, "gone", []byte("22")).VersionId
	marker, _ := e.succeeds("DELETE", "/source/gone", nil)
	e.succeeds("PUT", "/source/kept", []byte("333"), "X-Amz-Storage-Class", "INTELLIGENT_TIERING", sseHeader, "aws:kms",
		sseHeader+"-bucket-key-enabled", "true", "X-Amz-Checksum-Crc32", "kteG/Q==", "X-Amz-Object-Lock-Legal-Hold", "ON",
		"X-Amz-Object-Lock-Mode", "GOVERNANCE", "X-Amz-Object-Lock-Retain-Until-Date", "2131-01-01T00:00:00Z")

	e.putInventory(b, inventoryOf("versions", "CSV", "All", "ETag", "Size"))
	schema, key := e.awaitReport("versions")
	require.Equal(t, "Bucket, Key, VersionId, IsLatest, IsDeleteMarker, Size, ETag", schema)
	in := selectCSV("reports", key, "SELECT * FROM S3Object LIMIT 3")
	in.InputSerialization.CompressionType = types.CompressionTypeGzip
	got, err := selected(t, e.alice(), in)
	require.NoError(t, err)
	require.Equal(t, "source,a%20b%2B%22%C3%A9%22/%2C,,true,false,1,c4ca4238a0b923820dcc509a6f75849b\n"+
		"source,gone,"+marker.Get("X-Amz-Version-Id")+",true,true,,\n"+
		"source,gone,"+gone+",false,false,2,b6d767d2f8ed5d21a44b0e5886680cb9\n", got)

	c := inventoryOf("current", "Parquet", "Current", "Size", "LastModifiedDate", "StorageClass", "IsMultipartUploaded", "ReplicationStatus",
		"EncryptionStatus", "ObjectLockRetainUntilDate", "ObjectLockMode", "ObjectLockLegalHoldStatus", "IntelligentTieringAccessTier",
		"BucketKeyStatus", "ChecksumAlgorithm", "ObjectAccessControlList", "ObjectOwner", "LifecycleExpirationDate",
		"IntelligentTieringReferenceDate")
	arn, id := e.kmsKey("alias/reports")
	_, err = e.kms().PutPolicy(t.Context(), id, &iam.ResourcePolicy{Text: `{"Statement":{"Effect":"Allow","Action":"kms:*","Resource":"*",` +
		`"Principal":{"Service":"s3.amazonaws.com","AWS":"` + iam.AccountID(e.actor(e.key).id) + `"}}}`})
	require.NoError(t, err)
	c.Destination.S3BucketDestination.Encryption = &types.InventoryEncryption{SSEKMS: &types.SSEKMS{KeyId: &arn}}
	e.putInventory(b, c)
	schema, key = e.awaitReport("current")
	require.True(t, strings.HasPrefix(schema, "message s3.inventory { required binary bucket (UTF8); required binary key (UTF8); "+
		"optional int64 size; optional int64 last_modified_date (TIMESTAMP_MILLIS);"), schema)
	head, _ := e.succeeds("HEAD", "/reports/"+key, nil)
	require.Equal(t, arn, head.Get(sseHeader+"-aws-kms-key-id"))
	in = selectCSV("reports", key, "SELECT * FROM S3Object")
	in.InputSerialization = &types.InputSerialization{Parquet: &types.ParquetInput{}}
	got, err = selected(t, e.alice(), in)
	require.NoError(t, err)
	_, acl := e.succeeds("GET", "/source?acl", nil)
	owner := element(acl, "ID")
	owned := b64([]byte(`{"grants":[{"canonicalId":"`+owner+`","permission":"FULL_CONTROL","type":"CanonicalUser"}],`+
		`"status":"AVAILABLE","version":"2022-11-10"}`)) + "," + owner
	require.Equal(t, `source,"a b+""é""/,",1,2130-01-02T03:04:05.000Z,STANDARD,false,,SSE-S3,,,OFF,,DISABLED,CRC64NVME,`+owned+",,\n"+
		"source,kept,3,2130-01-02T03:04:05.000Z,INTELLIGENT_TIERING,false,,SSE-KMS,2131-01-01T00:00:00.000Z,GOVERNANCE,ON,FREQUENT,ENABLED,CRC32,"+
		owned+",2130-01-13T00:00:00.000Z,2130-01-02T03:04:05.000Z\n", got)

	c = inventoryOf("filtered", "CSV", "Current")
	c.Filter = &types.InventoryFilter{Prefix: aws.String("k")}
	e.putInventory(b, c)
	_, key = e.awaitReport("filtered")
	in = selectCSV("reports", key, "SELECT * FROM S3Object")
	in.InputSerialization.CompressionType = types.CompressionTypeGzip
	got, err = selected(t, e.alice(), in)
	require.NoError(t, err)
	require.Equal(t, "source,kept\n", got)
}

// TestInventoryNeedsTheDestinationsConsent: the service is no way around a policy,
// not even between the buckets of one owner.
func TestInventoryNeedsTheDestinationsConsent(t *testing.T) {
	e := newEnv(t)
	e.reportsBucket()
	e.putInventory(e.bucket("other"), inventoryOf("denied", "CSV", "Current"))
	wrong := inventoryOf("misowned", "CSV", "Current")
	wrong.Destination.S3BucketDestination.AccountId = aws.String("000000000000")
	e.putInventory(e.bucket("source"), wrong)
	require.Eventually(t, func() bool {
		return strings.Contains(e.log.String(), "inventory=denied") && strings.Contains(e.log.String(), "inventory=misowned")
	}, time.Minute, 5*time.Millisecond)
	_, listing := e.succeeds("GET", "/reports", nil)
	require.NotContains(t, listing, "<Contents>")
}
