package s3api

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// storedAsRead requires that a document which is taken is read back the same from how it is stored.
func storedAsRead[T any](t *testing.T, root string, parse func([]byte) (*T, error), elements string) {
	taken, err := parse([]byte("<" + root + ">" + elements + "</" + root + ">"))
	if err != nil {
		return
	}
	stored, err := s3xml.Marshal(root, taken)
	require.NoError(t, err)
	read, err := parse(stored)
	require.NoError(t, err, "%s", stored)
	require.Equal(t, taken, read)
}

// FuzzSettings holds that no client can store a setting which then reads as corrupt.
func FuzzSettings(f *testing.F) {
	f.Add("<CORSRule><AllowedOrigin>*</AllowedOrigin><AllowedMethod>GET</AllowedMethod><ExposeHeader>ETag</ExposeHeader><MaxAgeSeconds>1</MaxAgeSeconds></CORSRule>")
	f.Add(indexDocument + "<RoutingRules><RoutingRule><Condition><KeyPrefixEquals/></Condition><Redirect><HostName>h</HostName></Redirect></RoutingRule></RoutingRules>")
	f.Add("<LoggingEnabled><TargetBucket>b</TargetBucket><TargetGrants><Grant><Grantee><ID>i</ID></Grantee><Permission>READ</Permission></Grant></TargetGrants></LoggingEnabled>")
	f.Add("<Id>i</Id><Filter><And><Prefix>p</Prefix><Tag><Key>k</Key><Value/></Tag></And></Filter>")
	f.Fuzz(func(t *testing.T, elements string) {
		storedAsRead(t, corsSetting.root, corsSetting.Parse, elements)
		storedAsRead(t, websiteSetting.root, websiteSetting.Parse, elements)
		storedAsRead(t, loggingSetting.root, loggingSetting.Parse, elements)
		storedAsRead(t, metricsSetting.root, metricsSetting.Parse, elements)
	})
}
