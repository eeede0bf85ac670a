package efs

import (
	"fmt"
	"net/netip"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/nfs/export"
)

func TestMountTargets(t *testing.T) {
	e := newEnv(t)
	fs := e.create("home")
	message := e.refused(400, "SubnetNotFound", "POST mount-targets", `{"FileSystemId":"`+fs+`","SubnetId":"subnet-00000000"}`)["Message"].(string)
	subnets := regexp.MustCompile(`subnet-[0-9a-f]{17}`).FindAllString(message, -1)
	require.Len(t, subnets, 2, "the error says which there are")

	made := e.do(200, "POST mount-targets", `{"FileSystemId":"`+fs+`","SubnetId":"`+subnets[0]+`"}`)
	id := made["MountTargetId"].(string)
	require.Equal(t, map[string]any{
		"OwnerId": made["OwnerId"], "MountTargetId": id, "FileSystemId": fs, "SubnetId": subnets[0], "LifeCycleState": "available",
		"IpAddress": "10.0.0.1", "AvailabilityZoneId": "a", "AvailabilityZoneName": "us-east-1a",
	}, made)
	e.refused(409, "MountTargetConflict", "POST mount-targets", `{"FileSystemId":"`+fs+`","SubnetId":"`+subnets[0]+`"}`)
	require.NotContains(t, e.do(200, "POST mount-targets", `{"FileSystemId":"`+fs+`","SubnetId":"`+subnets[1]+`"}`), "IpAddress", "the nodes there have a name")
	require.Len(t, e.do(200, "GET mount-targets?FileSystemId="+fs, "")["MountTargets"], 2)
	require.Equal(t, []any{made}, e.do(200, "GET mount-targets?MountTargetId="+id, "")["MountTargets"])
	require.Equal(t, "MountTargetNotFound", e.as("bob", 404, "DELETE mount-targets/"+id, "")["ErrorCode"])
	e.refused(400, "BadRequest", "GET mount-targets", "")
	require.Empty(t, e.do(200, "GET mount-targets/"+id+"/security-groups", "")["SecurityGroups"])
	e.refused(400, "SecurityGroupNotFound", "PUT mount-targets/"+id+"/security-groups", `{"SecurityGroups":["sg-00000000"]}`)

	e.cfg.NFS = "10.0.0.5:2049"
	made["IpAddress"] = "10.0.0.5"
	require.Equal(t, []any{made}, e.do(200, "GET mount-targets?MountTargetId="+id, "")["MountTargets"])

	e.refused(409, "FileSystemInUse", "DELETE file-systems/"+fs, "")
	for _, target := range e.do(200, "GET mount-targets?FileSystemId="+fs, "")["MountTargets"].([]any) {
		e.do(204, "DELETE mount-targets/"+target.(map[string]any)["MountTargetId"].(string), "")
	}
	e.do(204, "DELETE file-systems/"+fs, "")
}

func TestPolicyCannotOpenAnNFSExportUnasked(t *testing.T) {
	e := newEnv(t)
	put := "PUT file-systems/" + e.create("home") + "/policy"
	everyone := policyOf(`{"Effect":"Allow","Principal":"*","Action":"elasticfilesystem:ClientMount"}`)
	f, err := e.files.Find(t.Context(), "home")
	require.NoError(t, err)
	u := export.Update{Enabled: new(true), Allow: []export.Rule{{Network: netip.MustParsePrefix("10.0.0.1/32")}}}
	update := func(s *catalog.Settings) error { return u.Apply(f, s, "us-east-1") }
	require.NoError(t, e.files.Change(t.Context(), f, update))
	own := e.do(200, "GET file-systems/"+f.ID()+"/policy", "")["Policy"]
	e.do(200, put, fmt.Sprintf(`{"Policy":%q}`, own))
	e.refused(400, "InvalidPolicyException", put, everyone)
	u.TrustPolicy = true
	require.NoError(t, e.files.Change(t.Context(), f, update))
	e.do(200, put, everyone)
}

func TestPolicy(t *testing.T) {
	e := newEnv(t)
	fs := "file-systems/" + e.create("home") + "/policy"
	e.refused(404, "PolicyNotFound", "GET "+fs, "")
	e.refused(400, "InvalidPolicyException", "PUT "+fs, `{"Policy":"{}"}`)
	const policy = `{\"Version\":\"2012-10-17\",\"Statement\":[{\"Effect\":\"Allow\",\"Principal\":\"*\",\"Action\":\"elasticfilesystem:ClientMount\"}]}`
	set := e.do(200, "PUT "+fs, `{"BypassPolicyLockoutSafetyCheck":true,"Policy":"`+policy+`"}`)
	require.Equal(t, strings.ReplaceAll(policy, `\`, ""), set["Policy"])
	require.Equal(t, set, e.do(200, "GET "+fs, ""))
	e.do(200, "DELETE "+fs, "")
	e.refused(404, "PolicyNotFound", "GET "+fs, "")
}

func TestPreferences(t *testing.T) {
	e := newEnv(t)
	set := e.do(200, "PUT account-preferences", `{"ResourceIdType":"LONG_ID"}`)
	e.refused(400, "BadRequest", "PUT account-preferences", `{"ResourceIdType":"SHORT_ID"}`)
	require.Equal(t, set, e.do(200, "GET account-preferences", ""))
}

// TestDocumented holds docs/reference/compat-efs.md to the operations that there are.
func TestDocumented(t *testing.T) {
	doc, err := os.ReadFile("../../docs/reference/compat-efs.md")
	require.NoError(t, err)
	for _, op := range operations {
		require.Regexp(t, `(?m)^\|[^|]*\b`+op.name+`\b[^|]*\|`, string(doc))
	}
}
