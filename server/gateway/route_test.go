package gateway_test

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"log/slog"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/control/controltest"
	"github.com/cairn-storage/cairn/blockapi/ebs"
	"github.com/cairn-storage/cairn/blockapi/ec2"
	block "github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/volumeops"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/store/memstore"
)

// startAll serves S3, EC2 and EBS of a store in memory and returns the address and a
// key.
func startAll(t *testing.T) (url string, key iam.Key) {
	st := memstore.New(machine.New(), block.New())
	users := iam.New(st, [32]byte{1})
	_, err := users.CreateAccount(t.Context(), "alice")
	require.NoError(t, err)
	key, err = users.CreateKey(t.Context(), "alice")
	require.NoError(t, err)
	log := slog.New(slog.DiscardHandler)
	volumes := control.New(control.Config{Store: st, Keys: controltest.Keys(st), Host: controltest.NewHost(t, st), Logger: log})
	zones := func() []string { return []string{"a", "b", "c"} }
	ops := volumeops.New(volumes, "us-east-1", zones)
	e, err := ec2.New(ec2.Config{Volumes: ops, IAM: users, Region: "us-east-1", Zones: zones, Logger: log})
	require.NoError(t, err)
	b, err := ebs.New(ebs.Config{Volumes: ops, IAM: users, Region: "us-east-1", Logger: log})
	require.NoError(t, err)
	s, err := gateway.Start(gateway.Config{
		Addr: "127.0.0.1:0", Store: st, IAM: users, Keys: sse.New(st, [32]byte{1}), Region: "us-east-1", Logger: log,
		Services: map[string]http.Handler{ec2.Service: e, ebs.Service: b},
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	return s.URL(), key
}

// TestAWSCommandLine has the aws command line use all services at one address.
func TestAWSCommandLine(t *testing.T) {
	_, err := exec.LookPath("aws")
	require.NoError(t, err, "install aws (test/run.sh does)")
	url, key := startAll(t)
	dir := t.TempDir()
	block := []byte(strings.Repeat("cairn 42", 64<<10))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "block"), block, 0o600))
	sum := sha256.Sum256(block)
	cmd := exec.CommandContext(t.Context(), "bash", "-euo", "pipefail", "-c", script)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "URL="+url, "SUM="+base64.StdEncoding.EncodeToString(sum[:]), "AWS_ACCESS_KEY_ID="+key.ID, "AWS_SECRET_ACCESS_KEY="+key.Secret,
		"AWS_DEFAULT_REGION=us-east-1", "AWS_EC2_METADATA_DISABLED=true", "AWS_CONFIG_FILE=/dev/null", "AWS_MAX_ATTEMPTS=1", "AWS_PAGER=")
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	require.Contains(t, string(out), "InvalidVolume.NotFound")
	require.Contains(t, string(out), "Cairn does not support the service iam")

	var volumes struct {
		Volumes []struct {
			VolumeId, SnapshotId, State, VolumeType string
			Size                                    int
			Tags                                    []struct{ Key, Value string }
		}
	}
	b, err := os.ReadFile(filepath.Join(dir, "volumes"))
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(b, &volumes), "%s", b)
	require.Len(t, volumes.Volumes, 1)
	v := volumes.Volumes[0]
	require.Equal(t, "available gp3", v.State+" "+v.VolumeType)
	require.Equal(t, 8, v.Size)
	require.Equal(t, "db", v.Tags[0].Value)
	same, err := os.ReadFile(filepath.Join(dir, "again"))
	require.NoError(t, err)
	require.Equal(t, block, same)
}

// script writes a snapshot by blocks, makes a volume of it and reads the block back.
const script = `
aws() { command aws --endpoint-url "$URL" "$@"; }
snap=$(aws ebs start-snapshot --volume-size 8 --query SnapshotId --output text)
aws ebs put-snapshot-block --snapshot-id $snap --block-index 7 --block-data block --data-length 524288 \
	--checksum "$SUM" --checksum-algorithm SHA256 >/dev/null
aws ebs complete-snapshot --snapshot-id $snap --changed-blocks-count 1 >/dev/null
aws ec2 create-volume --availability-zone us-east-1b --snapshot-id $snap --volume-type gp3 \
	--tag-specifications 'ResourceType=volume,Tags=[{Key=Name,Value=db}]' >/dev/null
aws ec2 describe-volumes --filters Name=tag:Name,Values=d* >volumes
token=$(aws ebs list-snapshot-blocks --snapshot-id $snap --query 'Blocks[0].BlockToken' --output text)
aws ebs get-snapshot-block --snapshot-id $snap --block-index 7 --block-token "$token" again >/dev/null
aws ec2 delete-volume --volume-id vol-00000009900000001 && exit 1
aws iam list-users && exit 1
exit 0
`

func TestUnknownServices(t *testing.T) {
	url, _ := startAll(t)
	for contentType, want := range map[string]string{
		"application/x-www-form-urlencoded; charset=utf-8": "<ErrorResponse><Error><Type>Sender</Type><Code>NotImplemented</Code>",
		"application/x-amz-json-1.1":                       `{"__type":"NotImplemented"`,
	} {
		r, err := http.NewRequest("POST", url, strings.NewReader("x"))
		require.NoError(t, err)
		r.Header.Set("Content-Type", contentType)
		r.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential=A/20261124/us-east-1/kms/aws4_request, SignedHeaders=host, Signature=0")
		resp, err := http.DefaultClient.Do(r)
		require.NoError(t, err)
		defer resp.Body.Close()
		body := new(strings.Builder)
		require.NoError(t, resp.Write(body))
		require.Equal(t, http.StatusNotImplemented, resp.StatusCode)
		require.Contains(t, body.String(), want)
	}
}
