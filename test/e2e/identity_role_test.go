package e2e

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/audit"
)

// The role's account learns who has logged in, and who has tried.
func (a *tenant) testLogin(t *testing.T) {
	root, role := a.root(t, "c1"), a.session(t, "b1")
	require.Equal(t, "arn:aws:sts::"+a.account+":assumed-role/reports/pod", role.query("sts", "GetCallerIdentity").field("Arn"))
	root.logIn(a.role, a.issuer.Token("intruder", nil)).refused("AccessDenied")
	for code, who := range map[string]string{"": subject, "AccessDenied": "intruder"} {
		r := root.awaitEvent("AssumeRoleWithWebIdentity", code, who)
		require.Equal(t, "WebIdentityUser", r.Caller.Type)
		require.Equal(t, who, r.Caller.UserName)
		require.Contains(t, r.Caller.IdentityProvider, a.issuer.Name)
		require.Equal(t, []audit.Resource{{Account: a.account, Type: "AWS::IAM::Role", ARN: a.role}}, r.Resources)
	}

	role.query("iam", "PutRolePolicy", "RoleName", "reports", "PolicyName", "more", "PolicyDocument", a.policy).refused("AccessDenied")
	role.query("iam", "ListRoles").refused("AccessDenied")
	role.query("sts", "AssumeRole", "RoleArn", a.role, "RoleSessionName", "again").refused("AccessDenied")
	role.query("sts", "GetSessionToken").refused("AccessDenied")
	role.rpc("kms", "CreateKey", object{}).refused("AccessDenied")
	role.rpc("cloudtrail", "LookupEvents", object{}).refused("AccessDenied")
}

func (a *tenant) testObjects(t *testing.T) {
	role := a.session(t, "c1")
	require.Equal(t, "figures", role.s3(http.MethodGet, "/data/reports/may", "").ok().body)
	require.Equal(t, "reports/may", role.s3(http.MethodGet, "/data?list-type=2&prefix=reports%2F", "").field("Key"))
	for method, paths := range map[string][]string{
		http.MethodGet:    {"/", "/data?list-type=2", "/data?policy=", "/data/salaries/may", "/data/reports/may?acl=", "/other/reports/may"},
		http.MethodPut:    {"/new", "/data/reports/may"},
		http.MethodDelete: {"/data", "/data/reports/may"},
	} {
		for _, path := range paths {
			role.s3(method, path, "").refused("AccessDenied")
		}
	}
}

func (a *tenant) testVolume(t *testing.T) {
	role, n := a.session(t, "b1"), a.cluster.Node("c1")
	role.query("ec2", "AttachVolume", "VolumeId", a.volumes[0], "InstanceId", "web-1", "Device", "/dev/sdf").ok()
	role.query("ec2", "AttachVolume", "VolumeId", a.volumes[1], "InstanceId", "web-1", "Device", "/dev/sdg").refused("UnauthorizedOperation")
	role.query("ec2", "CreateSnapshot", "VolumeId", a.volumes[0]).refused("UnauthorizedOperation")
	role.query("ec2", "DeleteVolume", "VolumeId", a.volumes[1]).refused("UnauthorizedOperation")
	role.query("ec2", "DescribeVolumes").refused("UnauthorizedOperation")

	dir, secure := certificate(t, a.pod(t))
	require.Equal(t, "1073741824", program(t, "nbdinfo", "--size", "nbds://"+n.NBD+"/"+a.volumes[0]+"?tls-certificates="+dir))
	disk, err := connect(t, n, a.volumes[0], secure)
	require.NoError(t, err)
	want, got := random(1, 4096), make([]byte, 4096)
	require.NoError(t, disk.Write(want, 0, true))
	require.NoError(t, disk.Read(got, 0))
	require.Equal(t, want, got)
	_, err = connect(t, n, a.volumes[1], secure)
	require.ErrorContains(t, err, "needs ec2:ClientRead")
	_, err = connect(t, n, a.volumes[0], nil)
	require.ErrorContains(t, err, "refused")

	a.requireRecorded(t, "ConnectVolume", "", a.arn("ec2", "volume/"+a.volumes[0]))
	a.requireRecorded(t, "ConnectVolume", "AccessDenied", a.arn("ec2", "volume/"+a.volumes[1]))
}

func (a *tenant) testFiles(t *testing.T) {
	role := a.session(t, "b1")
	role.efs(http.MethodPost, "access-points", object{"ClientToken": "mine", "FileSystemId": a.filesystems[0]}).refused("AccessDenied")
	role.efs(http.MethodDelete, "file-systems/"+a.filesystems[1], object{}).refused("AccessDenied")

	needFUSE(t)
	pod := a.pod(t)
	dir, err := a.mount(t, pod, a.filesystems[0], "--accesspoint", a.accessPoints[0])
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "may"), []byte("figures"), 0o644))
	whole, err := a.mount(t, a.machine(t, "AWS_ACCESS_KEY_ID="+a.keys.AccessKeyID, "AWS_SECRET_ACCESS_KEY="+a.keys.SecretAccessKey), a.filesystems[0])
	require.NoError(t, err)
	got, err := os.ReadFile(filepath.Join(whole, "reports", "may"))
	require.NoError(t, err)
	require.Equal(t, "figures", string(got))
	a.requireRecorded(t, "NewClientConnection", "", a.arn("elasticfilesystem", "access-point/"+a.accessPoints[0]))

	for _, args := range [][]string{{a.filesystems[0], "--accesspoint", a.accessPoints[1]}, {a.filesystems[0]}, {a.filesystems[1]}} {
		_, err := a.mount(t, pod, args[0], args[1:]...)
		require.ErrorContains(t, err, "elasticfilesystem:ClientMount", args)
	}
	a.requireRecorded(t, "NewClientConnection", "AccessDenied", a.arn("elasticfilesystem", "file-system/"+a.filesystems[1]))
}

// requireRecorded finds in the account's history what the role has done to a resource.
func (a *tenant) requireRecorded(t *testing.T, name, errorCode, resource string) {
	t.Helper()
	r := a.root(t, "a1").awaitEvent(name, errorCode, resource)
	require.Equal(t, "AssumedRole", r.Caller.Type)
	require.Equal(t, a.role, r.Caller.Session.Issuer.ARN)
	require.Contains(t, r.Caller.Session.Federation.Provider, a.issuer.Name)
}
