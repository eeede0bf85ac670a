package e2e

import (
	"bufio"
	"context"
	"encoding/xml"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	spec "github.com/container-storage-interface/spec/lib/go/csi"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/client"
)

// csiCluster is a cluster with a controller plugin. Each plugin has only its built-in policy.
type csiCluster struct {
	*testproc.Cluster
	operator
	admin      *client.Client
	nodeKey    aws.Credentials
	controller *plugin
}

func startCSI(t *testing.T) *csiCluster {
	if _, err := os.Stat("/dev/fuse"); os.Geteuid() != 0 || err != nil {
		t.Skip("mounts need root and /dev/fuse")
	}
	c := &csiCluster{Cluster: startCluster(t, testproc.Options{Zones: 3, Nodes: 1, Settings: []string{"nbd_tls: {auto: true}", "egress_allow: [127.0.0.1]"}})}
	var ca client.CA
	cairnJSON(t, c.Node("a1"), &ca, "ca", "show")
	c.operator = operator{newTool(t, c.Cluster, cairnBinary), c.Cluster, ca.Fingerprint}
	var err error
	c.admin, err = c.Node("a1").AdminClient()
	require.NoError(t, err)
	c.nodeKey = c.newUser(t, "CairnCSINodeAccess")
	c.controller = c.startPlugin(t, c.newUser(t, "CairnCSIControllerAccess"), "--service", "controller")
	return c
}

// newUser creates a user that is named after its policy.
func (c *csiCluster) newUser(t *testing.T, policy string) aws.Credentials {
	root := rootCaller(t, c.Cluster)
	key := root.newUser(policy)
	root.query("iam", "AttachUserPolicy", "UserName", policy, "PolicyArn", "arn:aws:iam::aws:policy/"+policy).ok()
	return key
}

func (c *csiCluster) startNode(t *testing.T, name string, flags ...string) *plugin {
	return c.startPlugin(t, c.nodeKey, append([]string{"--service", "node", "--node-id", name}, flags...)...)
}

// plugin is a process of `cairn csi`.
type plugin struct {
	spec.ControllerClient
	spec.NodeClient
	dir       string
	args, env []string
	cmd       *exec.Cmd
	conn      *grpc.ClientConn
}

func (c *csiCluster) startPlugin(t *testing.T, key aws.Credentials, flags ...string) *plugin {
	dir, err := os.MkdirTemp("", "csi") // the path of a socket is short
	require.NoError(t, err)
	p := &plugin{dir: dir, env: []string{
		"HOME=" + dir, "CAIRN_ADMIN=" + c.url(t, "a1"), "CAIRN_ADMIN_FINGERPRINT=" + c.fingerprint, "AWS_EC2_METADATA_DISABLED=true",
		"AWS_ACCESS_KEY_ID=" + key.AccessKeyID, "AWS_SECRET_ACCESS_KEY=" + key.SecretAccessKey, "AWS_ENDPOINT_URL=" + c.Node("a1").S3,
	}}
	p.args = append([]string{"csi", "--endpoint", p.endpoint()}, flags...)
	t.Cleanup(func() {
		p.kill()
		if log, _ := os.ReadFile(filepath.Join(dir, "log")); t.Failed() {
			t.Logf("%v:\n%s", flags, log[max(0, len(log)-4000):])
		}
		require.NoError(t, os.RemoveAll(dir))
	})
	p.start(t)
	return p
}

func (p *plugin) endpoint() string { return "unix://" + p.dir + "/csi.sock" }

func (p *plugin) start(t *testing.T) {
	log, err := os.OpenFile(filepath.Join(p.dir, "log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	require.NoError(t, err)
	defer log.Close()
	p.cmd = exec.Command(cairnBinary, p.args...)
	p.cmd.Env, p.cmd.Stderr = p.env, log
	out, err := p.cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, testproc.Spawn(p.cmd))
	_, err = bufio.NewReader(out).ReadString('\n')
	require.NoError(t, err, "the driver did not start")
	p.conn, err = grpc.NewClient(p.endpoint(), grpc.WithTransportCredentials(insecure.NewCredentials()))
	require.NoError(t, err)
	p.ControllerClient, p.NodeClient = spec.NewControllerClient(p.conn), spec.NewNodeClient(p.conn)
}

func (p *plugin) kill() {
	_ = p.cmd.Process.Kill()
	_ = p.cmd.Wait()
	if p.conn != nil {
		_ = p.conn.Close()
	}
}

// claim is what a pod asks for.
type claim struct {
	name, id   string
	parameters map[string]string
	capability *spec.VolumeCapability
	bytes      int64
	source     *spec.VolumeContentSource
	secrets    map[string]string
}

var claims atomic.Int64

// newClaim returns a claim whose name no other test on this host uses. fsType "raw" is a raw block device.
func newClaim(fsType string, mode spec.VolumeCapability_AccessMode_Mode, parameters ...string) *claim {
	x := &claim{name: fmt.Sprintf("pvc-%d-%d", os.Getpid(), claims.Add(1)), parameters: map[string]string{}, bytes: 1 << 30}
	for i := 0; i < len(parameters); i += 2 {
		x.parameters[parameters[i]] = parameters[i+1]
	}
	x.capability = &spec.VolumeCapability{
		AccessMode: &spec.VolumeCapability_AccessMode{Mode: mode},
		AccessType: &spec.VolumeCapability_Mount{Mount: &spec.VolumeCapability_MountVolume{FsType: fsType}},
	}
	if fsType == "raw" {
		x.capability.AccessType = &spec.VolumeCapability_Block{Block: &spec.VolumeCapability_BlockVolume{}}
	}
	return x
}

const (
	readWriteOnce = spec.VolumeCapability_AccessMode_SINGLE_NODE_MULTI_WRITER
	readWriteMany = spec.VolumeCapability_AccessMode_MULTI_NODE_MULTI_WRITER
)

func (x *claim) create(ctx context.Context, p *plugin) error {
	resp, err := p.CreateVolume(ctx, &spec.CreateVolumeRequest{
		Name: x.name, Parameters: x.parameters, VolumeCapabilities: []*spec.VolumeCapability{x.capability},
		CapacityRange: &spec.CapacityRange{RequiredBytes: x.bytes}, VolumeContentSource: x.source,
	})
	x.id = resp.GetVolume().GetVolumeId()
	return err
}

func (x *claim) delete(ctx context.Context, p *plugin) error {
	_, err := p.DeleteVolume(ctx, &spec.DeleteVolumeRequest{VolumeId: x.id})
	return err
}

func (x *claim) from(snapshot string) *claim {
	x.source = &spec.VolumeContentSource{Type: &spec.VolumeContentSource_Snapshot{Snapshot: &spec.VolumeContentSource_SnapshotSource{SnapshotId: snapshot}}}
	return x
}

func (x *claim) cloneOf(other *claim) *claim {
	x.source = &spec.VolumeContentSource{Type: &spec.VolumeContentSource_Volume{Volume: &spec.VolumeContentSource_VolumeSource{VolumeId: other.id}}}
	return x
}

func (c *csiCluster) provision(t *testing.T, x *claim) *claim {
	t.Helper()
	require.NoError(t, x.create(t.Context(), c.controller))
	return x
}

func (c *csiCluster) snapshot(t *testing.T, x *claim) string {
	t.Helper()
	resp, err := c.controller.CreateSnapshot(t.Context(), &spec.CreateSnapshotRequest{Name: "snapshot-of-" + x.name, SourceVolumeId: x.id})
	require.NoError(t, err)
	require.True(t, resp.GetSnapshot().GetReadyToUse())
	return resp.GetSnapshot().GetSnapshotId()
}

// use is a pod's use of a claim on a node.
type use struct {
	claim
	node          *plugin
	staging, path string
	readOnly      bool
}

// on prepares a use, which ends with the test.
func (x *claim) on(t *testing.T, node *plugin) *use {
	dir := t.TempDir()
	u := &use{claim: *x, node: node, staging: filepath.Join(dir, "staging"), path: filepath.Join(dir, "pod")}
	t.Cleanup(func() {
		require.NoError(t, repeatOn(func() error { return u.end(context.Background()) }, codes.Unavailable))
		_ = os.Remove("/var/log/cairn/volume-" + strings.TrimPrefix(u.id, "block/") + ".log")
	})
	return u
}

func (u *use) begin(ctx context.Context) error {
	return repeatOn(func() error { return u.beginOnce(ctx) }, codes.Unavailable) // as the kubelet does
}

func (u *use) beginOnce(ctx context.Context) error {
	_, err := u.node.NodeStageVolume(ctx, &spec.NodeStageVolumeRequest{VolumeId: u.id, StagingTargetPath: u.staging, VolumeCapability: u.capability, Secrets: u.secrets})
	if err != nil {
		return err
	}
	return u.publish(ctx)
}

func (u *use) publish(ctx context.Context) error {
	_, err := u.node.NodePublishVolume(ctx, &spec.NodePublishVolumeRequest{VolumeId: u.id, StagingTargetPath: u.staging, TargetPath: u.path, VolumeCapability: u.capability, Readonly: u.readOnly})
	return err
}

func (u *use) unpublish(ctx context.Context) error {
	_, err := u.node.NodeUnpublishVolume(ctx, &spec.NodeUnpublishVolumeRequest{VolumeId: u.id, TargetPath: u.path})
	return err
}

func (u *use) end(ctx context.Context) error {
	err := u.unpublish(ctx)
	if err == nil {
		_, err = u.node.NodeUnstageVolume(ctx, &spec.NodeUnstageVolumeRequest{VolumeId: u.id, StagingTargetPath: u.staging})
	}
	return err
}

func (u *use) started(t *testing.T) *use {
	t.Helper()
	require.NoError(t, u.begin(t.Context()))
	return u
}

func (u *use) write(name, text string) error {
	f, err := os.OpenFile(filepath.Join(u.path, name), os.O_CREATE|os.O_WRONLY|os.O_TRUNC|os.O_SYNC, 0o644)
	if err != nil {
		return err
	}
	if _, err := f.WriteString(text); err != nil {
		f.Close()
		return err
	}
	return f.Close()
}

func (u *use) requireFile(t *testing.T, name, want string) {
	t.Helper()
	got, err := os.ReadFile(filepath.Join(u.path, name))
	require.NoError(t, err)
	require.True(t, want == string(got), "%s has %.100q", name, got)
}

func (u *use) totalBytes(t *testing.T) int64 {
	stats, err := u.node.NodeGetVolumeStats(t.Context(), &spec.NodeGetVolumeStatsRequest{VolumeId: u.id, VolumePath: u.path})
	require.NoError(t, err)
	return stats.GetUsage()[0].GetTotal()
}

func requireCode(t *testing.T, err error, code codes.Code, message string) {
	t.Helper()
	require.Equal(t, code, status.Code(err), "%v", err)
	require.ErrorContains(t, err, message)
}

// requireNothingLeft checks the cluster, and the mounts below a directory.
func (c *csiCluster) requireNothingLeft(t *testing.T, dir string) {
	t.Helper()
	volumes, err := c.admin.ListVolumes(t.Context())
	require.NoError(t, err)
	require.Empty(t, volumes)
	snapshots, err := c.admin.ListSnapshots(t.Context(), "")
	require.NoError(t, err)
	require.Empty(t, snapshots)
	filesystems, err := c.admin.ListFilesystems(t.Context())
	require.NoError(t, err)
	for _, f := range filesystems {
		if f.State != "deleting" {
			snapshots, err := c.admin.ListFilesystemSnapshots(t.Context(), f.Name)
			require.NoError(t, err)
			require.Empty(t, snapshots, f.Name)
			left, err := c.admin.ListDirectoryUsage(t.Context(), f.Name, "/")
			require.NoError(t, err)
			require.Empty(t, left.Directories, f.Name)
			require.Equal(t, "shared", f.Name)
			// Its usage would count removed files until the sessions of killed requests are reaped.
			require.NoError(t, c.admin.DeleteFilesystem(t.Context(), f.Name, client.DeleteFilesystemOptions{IfEmpty: true, Force: true}))
			require.Eventually(t, func() bool {
				_, err := c.admin.GetFilesystem(t.Context(), f.Name)
				return client.IsKind(err, client.KindNotFound)
			}, time.Minute, 50*time.Millisecond)
		}
	}
	mounts, err := os.ReadFile("/proc/self/mounts")
	require.NoError(t, err)
	require.NotContains(t, string(mounts), dir)
}

// sanitySkips are the reasons for which csi-sanity may skip a case: features that the driver does not claim.
var sanitySkips = []string{
	"ControllerPublishVolume", "ControllerUnpublishVolume", "Controller Publish",
	"GroupControllerService", "SNAPSHOT_ACCESSIBILITY_CONSTRAINTS", "testnodevolumeattachlimit",
	"ControllerGetNodeInfo", "controller_get_node_info",
}

func TestCSISanity(t *testing.T) {
	c := startCSI(t)
	sanity := strings.TrimSpace(program(t, "go", "tool", "-C", "../tools", "-n", "csi-sanity"))
	// Growing a mounted ext4 needs CAP_SYS_RESOURCE, which many containers lack.
	node := c.startNode(t, "worker", "--fs-type", "xfs")
	for name, x := range map[string]struct{ access, parameters, mutable string }{
		"Block": {"mount", "kind: block", "iops: '4000'"}, "RawBlock": {"block", "encrypted: 'true'", "type: unlimited"},
		"AccessPoint": {"mount", "{kind: access-point, filesystem: shared}", "{}"}, "Filesystem": {"mount", "{kind: filesystem, encrypted: 'true'}", "{}"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			require.NoError(t, os.WriteFile(dir+"/parameters", []byte(x.parameters), 0o600))
			require.NoError(t, os.WriteFile(dir+"/mutable", []byte(x.mutable), 0o600))
			out, err := exec.CommandContext(t.Context(), sanity, "--csi.testvolumemutableparameters="+dir+"/mutable",
				"--csi.endpoint="+node.endpoint(), "--csi.controllerendpoint="+c.controller.endpoint(), "--csi.mountdir="+dir+"/mount", "--csi.stagingdir="+dir+"/staging",
				"--csi.testvolumeaccesstype="+x.access, "--csi.testvolumeparameters="+dir+"/parameters", "--ginkgo.no-color", "--ginkgo.junit-report="+dir+"/report",
			).CombinedOutput()
			require.NoError(t, err, "%s", out)
			var report struct {
				Cases []struct {
					Name    string `xml:"name,attr"`
					Status  string `xml:"status,attr"`
					Skipped struct {
						Message string `xml:"message,attr"`
					} `xml:"skipped"`
				} `xml:"testsuite>testcase"`
			}
			text, err := os.ReadFile(dir + "/report")
			require.NoError(t, err)
			require.NoError(t, xml.Unmarshal(text, &report))
			counts := map[string]int{}
			for _, k := range report.Cases {
				counts[k.Status]++
				if k.Status == "skipped" {
					require.Regexp(t, strings.Join(sanitySkips, "|"), k.Skipped.Message, k.Name)
				}
			}
			t.Log(counts)
			require.Greater(t, counts["passed"], 60)
			c.requireNothingLeft(t, dir)
		})
	}
}
