package efs

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBackupPolicy(t *testing.T) {
	e := newEnv(t)
	is := func(id, status string) {
		t.Helper()
		require.Equal(t, map[string]any{"Status": status}, e.do(200, "GET file-systems/"+id+"/backup-policy", "")["BackupPolicy"])
	}
	is(e.create("plain"), "DISABLED")
	id := e.do(201, "POST file-systems", `{"CreationToken":"home","Backup":true}`)["FileSystemId"].(string)
	put := "PUT file-systems/" + id + "/backup-policy"
	e.refused(400, "ValidationException", put, `{"BackupPolicy":{"Status":"DISABLING"}}`)
	e.as("bob", 404, put, `{"BackupPolicy":{"Status":"DISABLED"}}`)
	is(id, "ENABLED")
	for _, status := range []string{"DISABLED", "ENABLED"} {
		e.do(200, put, `{"BackupPolicy":{"Status":"`+status+`"}}`)
		is(id, status)
	}
}

func TestMaxIO(t *testing.T) {
	e := newEnv(t)
	made := e.do(201, "POST file-systems", `{"CreationToken":"home","PerformanceMode":"maxIO"}`)
	require.Equal(t, "bursting", made["ThroughputMode"])
	put := "PUT file-systems/" + made["FileSystemId"].(string)
	e.refused(400, "BadRequest", put, `{"ThroughputMode":"elastic"}`)
	e.refused(400, "BadRequest", put, `{"PerformanceMode":"generalPurpose"}`)
	require.Equal(t, "maxIO", e.do(202, put, `{"ThroughputMode":"provisioned","ProvisionedThroughputInMibps":5}`)["PerformanceMode"])
}

func TestOlderOperationsOnTags(t *testing.T) {
	e := newEnv(t)
	id := e.create("home")
	e.do(204, "POST create-tags/"+id, `{"Tags":[{"Key":"a","Value":"1"},{"Key":"b","Value":"2"},{"Key":"c","Value":"3"}]}`)
	e.do(204, "POST delete-tags/"+id, `{"TagKeys":["b","none"]}`)
	e.refused(400, "BadRequest", "POST delete-tags/"+id, `{}`)
	e.refused(400, "BadRequest", "GET tags/fsap-00000000000000001", "")
	e.as("bob", 404, "GET tags/"+id, "")
	first := e.do(200, "GET tags/"+id+"/?MaxItems=1", "")
	require.Equal(t, []any{map[string]any{"Key": "a", "Value": "1"}}, first["Tags"])
	require.Equal(t, []any{map[string]any{"Key": "c", "Value": "3"}}, e.do(200, "GET tags/"+id+"?Marker="+first["NextMarker"].(string), "")["Tags"])
}
