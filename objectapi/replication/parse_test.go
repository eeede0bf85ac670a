package replication

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

const (
	on      = "<Status>Enabled</Status>"
	markers = "<DeleteMarkerReplication>" + on + "</DeleteMarkerReplication>"
	v2      = on + "<Filter/>" + markers
	tag     = "<Tag><Key>k</Key><Value>v</Value></Tag>"
	kms     = "<SourceSelectionCriteria><SseKmsEncryptedObjects>" + on + "</SseKmsEncryptedObjects></SourceSelectionCriteria>"
	kmsKey  = "<EncryptionConfiguration><ReplicaKmsKeyID>k</ReplicaKmsKeyID></EncryptionConfiguration>"
	timed   = "<ReplicationTime>" + on + "<Time><Minutes>15</Minutes></Time></ReplicationTime>"
	metrics = "<Metrics>" + on + "<EventThreshold><Minutes>15</Minutes></EventThreshold></Metrics>"
)

func to(bucket string, more ...string) string {
	return "<Destination><Bucket>arn:aws:s3:::" + bucket + "</Bucket>" + strings.Join(more, "") + "</Destination>"
}

func config(rules ...string) []byte {
	return []byte("<ReplicationConfiguration><Role>arn:r</Role><Rule>" + strings.Join(rules, "</Rule><Rule>") + "</Rule></ReplicationConfiguration>")
}

func many(n int, bucket func(int) string) (rules []string) {
	for i := range n {
		rules = append(rules, fmt.Sprintf("<Priority>%d</Priority>%s%s", i, v2, to(bucket(i))))
	}
	return rules
}

// RP-1.
func TestBadConfigurationsAreRefused(t *testing.T) {
	dst := to("dst")
	for why, doc := range map[string][]byte{
		"MalformedXML: no role":     []byte("<ReplicationConfiguration><Rule>" + v2 + dst + "</Rule></ReplicationConfiguration>"),
		"MalformedXML: no status":   config(dst),
		"MalformedXML: both":        config(v2 + "<Prefix/>" + dst),
		"MalformedXML: without And": config(on + markers + "<Filter><Prefix/>" + tag + "</Filter>" + dst),
		"MalformedXML: a switch":    config(v2 + dst + "<ExistingObjectReplication><Status>on</Status></ExistingObjectReplication>"),

		"InvalidArgument: no destination": config(v2),
		"InvalidArgument: an object":      config(v2 + to("dst/key")),
		"InvalidArgument: one id":         config(on+"<ID>a</ID><Prefix>a</Prefix>"+dst, on+"<ID>a</ID><Prefix>b</Prefix>"+dst),
		"InvalidArgument: another time":   config(v2 + to("dst", strings.Replace(timed, "15", "5", 1), metrics)),
		"InvalidStorageClass":             config(v2 + to("dst", "<StorageClass>COLD</StorageClass>")),

		"InvalidRequest: markers unsaid":     config(on + "<Filter/>" + dst),
		"InvalidRequest: markers in V1":      config(on + markers + dst),
		"InvalidRequest: markers and tags":   config(on + markers + "<Filter>" + tag + "</Filter>" + dst),
		"InvalidRequest: both schemas":       config(v2+dst, on+dst),
		"InvalidRequest: one priority":       config(v2+dst, v2+to("other")),
		"InvalidRequest: overlap in V1":      config(on+"<Prefix>a</Prefix>"+dst, on+"<Prefix>ab</Prefix>"+dst),
		"InvalidRequest: destinations in V1": config(on+"<Prefix>a</Prefix>"+dst, on+"<Prefix>b</Prefix>"+to("other")),
		"InvalidRequest: no KMS key":         config(v2 + kms + dst),
		"InvalidRequest: only a KMS key":     config(v2 + to("dst", kmsKey)),
		"InvalidRequest: no metrics":         config(v2 + to("dst", timed)),
		"InvalidRequest: no account":         config(v2 + to("dst", "<AccessControlTranslation><Owner>Destination</Owner></AccessControlTranslation>")),
		"InvalidRequest: many rules":         config(many(maxRules+1, func(int) string { return "dst" })...),
		"InvalidRequest: many destinations":  config(many(maxDestinations+1, func(i int) string { return fmt.Sprint("dst", i) })...),
	} {
		code, _, _ := strings.Cut(why, ":")
		_, err := Parse(doc)
		require.ErrorIs(t, err, s3err.New(s3err.Code(code)), why)
	}
}

func TestStoredConfigurationIsReadAsItWas(t *testing.T) {
	for _, doc := range [][]byte{
		config(on+"<Prefix>a</Prefix>"+to("dst"), on+"<Prefix>b</Prefix>"+to("dst")),
		config(v2 + kms + "<ExistingObjectReplication>" + on + "</ExistingObjectReplication>" + to("dst", kmsKey, timed, metrics)),
		config(many(maxRules, func(int) string { return "dst" })...),
	} {
		c, err := Parse(doc)
		require.NoError(t, err)
		stored, err := s3xml.Marshal("ReplicationConfiguration", c)
		require.NoError(t, err)
		again, err := Parse(stored)
		require.NoError(t, err)
		require.Equal(t, c, again)
	}
}

func TestDestinationsKeepTheirNumbers(t *testing.T) {
	require.EqualValues(t, uint64(0x969b0e935b2bfe51), idOf("arn:aws:s3:::dst"))
}
