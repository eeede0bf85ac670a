package ebs

import (
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/blockapi/machine"
)

func (e *env) ask(c iamtest.Caller, method, target, body string, headers ...string) *httptest.ResponseRecorder {
	if c.Token != "" {
		headers = append(headers, "X-Amz-Security-Token", c.Token)
	}
	return e.do(iam.Key{ID: c.AccessKey, Secret: c.Secret}, method, target, body, headers...)
}

// completed returns a snapshot of alice's without blocks.
func (e *env) completed(body string) string {
	id := e.start(body)
	e.ok(202, "POST", "/snapshots/completion/"+id, "", "x-amz-ChangedBlocksCount", "0")
	return id
}

// sender returns what sends a good request for an operation on a snapshot.
func (e *env) sender(t *testing.T, op operation, id string) func(iamtest.Caller) *httptest.ResponseRecorder {
	target, body, headers := strings.NewReplacer("ID", id, "INDEX", "0").Replace(op.path), "", []string{"x-amz-ChangedBlocksCount", "0"}
	switch op.name {
	case "StartSnapshot":
		body = fmt.Sprintf(`{"VolumeSize":1,"ParentSnapshotId":%q}`, id)
	case "PutSnapshotBlock":
		body = full(1)
		headers = putHeaders(body)
	case "GetSnapshotBlock":
		target += "?blockToken=" + escape((&token{blockToken, mustParse(t, id), 0, time.Now().Add(time.Hour)}).String())
	}
	return func(c iamtest.Caller) *httptest.ResponseRecorder {
		return e.ask(c, op.method, target, body, headers...)
	}
}

// TestMatrix sends every operation as every kind of caller, and as one who has it on another
// snapshot only.
func TestMatrix(t *testing.T) {
	e := newEnv(t)
	for _, op := range operations {
		prepare := e.completed
		if op.name == "PutSnapshotBlock" || op.name == "CompleteSnapshot" {
			prepare = e.start
		}
		id := prepare(`{"VolumeSize":1}`)
		on := func(id string) iamtest.Caller {
			policy := `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"ebs:*","Resource":["arn:aws:ec2:us-east-1::snapshot/${*}","arn:aws:ec2:us-east-1::snapshot/` + id + `"]}}`
			return e.world.User("alice", iamtest.Inline(policy))
		}
		send := e.sender(t, op, id)
		for _, c := range append(e.world.Matrix("alice", "ebs:"+op.name),
			iamtest.Case{Name: "on another", Caller: on("snap-0"), Want: iamtest.Denied}, iamtest.Case{Name: "on this one", Caller: on(id)}) {
			w := send(c.Caller)
			got := fmt.Sprint(w.Code, w.Header()["x-amzn-errortype"])
			require.Regexp(t, map[iamtest.Outcome]string{
				iamtest.Allowed: `^20\d`, iamtest.Denied: `403 .AccessDeniedException`, iamtest.Stranger: `404 .ResourceNotFoundException`,
				iamtest.Unauthenticated: `403 .(InvalidSignature|UnrecognizedClient|ExpiredToken)Exception`,
			}[c.Want], got, "%s, %s: %s", op.name, c.Name, w.Body)
		}
	}
}

func TestConditionKeys(t *testing.T) {
	e := newEnv(t)
	red, plain := e.completed(`{"VolumeSize":1,"Tags":[{"Key":"team","Value":"red"}]}`), e.completed(`{"VolumeSize":1}`)
	child := e.completed(`{"VolumeSize":1,"Tags":[{"Key":"team","Value":"red"}],"ParentSnapshotId":"` + plain + `"}`)
	given := func(actions, key, value string) iamtest.Caller {
		return e.world.User("alice", iamtest.Inline(fmt.Sprintf(`{"Statement":{"Effect":"Allow","Action":[%s],"Resource":"*","Condition":{"StringEquals":{%q:%q}}}}`, actions, key, value)))
	}
	const ebs, tagged = `"ebs:*"`, `{"VolumeSize":1,"Tags":[{"Key":"team","Value":"red"}]}`
	for _, c := range []struct{ actions, key, value, yes, no string }{
		{ebs, "ebs:VolumeSize", "1", `{"VolumeSize":1}`, `{"VolumeSize":2}`},
		{ebs, "ebs:VolumeSize", "1", `{"VolumeSize":1}`, tagged}, // that takes ec2:CreateTags
		{ebs, "ebs:Description", "d", `{"VolumeSize":1,"Description":"d"}`, `{"VolumeSize":1}`},
		{ebs, "ebs:ParentSnapshot", "arn:aws:ec2:us-east-1::snapshot/" + red, `{"VolumeSize":1,"ParentSnapshotId":"` + red + `"}`, `{"VolumeSize":1,"ParentSnapshotId":"` + plain + `"}`},
		{ebs + `,"ec2:CreateTags"`, "aws:RequestTag/team", "red", tagged, `{"VolumeSize":1}`},
	} {
		user := given(c.actions, c.key, c.value)
		require.Equal(t, 201, e.ask(user, "POST", "/snapshots", c.yes).Code, c.yes)
		require.Equal(t, 403, e.ask(user, "POST", "/snapshots", c.no).Code, c.no)
	}
	reader := given(ebs, "aws:ResourceTag/team", "red")
	for target, want := range map[string]int{red + "/blocks": 200, plain + "/blocks": 403, child + "/changedblocks": 200, child + "/changedblocks?firstSnapshotId=" + plain: 403} {
		require.Equal(t, want, e.ask(reader, "GET", "/snapshots/"+target, "").Code, target)
	}
}

// TestSharedSnapshotIsRead: those of the other account may read whom that allows it, and none
// may write.
func TestSharedSnapshotIsRead(t *testing.T) {
	e := newEnv(t)
	id := e.completed(`{"VolumeSize":1}`)
	admin, nobody := e.world.User("bob", iamtest.Inline(iamtest.All)), e.world.User("bob", iamtest.Inline())
	require.NoError(t, e.control.Share(t.Context(), "", mustParse(t, id), &machine.ShareSnapshot{Add: []string{e.world.Identity(admin).CanonicalID}}))
	for _, op := range operations {
		send := e.sender(t, op, id)
		require.Equal(t, map[bool]int{true: 200, false: 403}[op.method == "GET"], send(admin).Code, op.name)
		require.Equal(t, 403, send(nobody).Code, op.name)
	}
	require.Contains(t, e.ask(admin, "POST", "/snapshots", `{"VolumeSize":1}`).Body.String(), `"OwnerId":"`+e.world.Identity(admin).AccountID()+`"`)
}
