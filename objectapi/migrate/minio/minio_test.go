package minio

import (
	"archive/zip"
	"bytes"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/client"
)

const allowAll = `{"Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::*"}`

func TestTranslatedPoliciesDecideAsMinIODoes(t *testing.T) {
	for _, c := range []struct {
		statements      string
		allowed, denied string // pairs of action and resource
		notes           int
	}{
		{`{"Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::b/*"}`, "s3:ListBucket b s3:GetObject b/k", "s3:ListBucket bb", 0},
		{`{"Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::b/x/*"}`, "s3:GetObject b/x/k", "s3:ListBucket b", 0},
		{`{"Effect":"Allow","Action":["s3:GetObject","s3:ListBucket"],"Resource":"*"}`, "s3:GetObjectVersion b/k s3:ListBucketVersions b", "s3:PutObject b/k", 0},
		{`{"Effect":"Allow","Action":"s3:DeleteObjectVersion","Resource":"*"}`, "", "s3:DeleteObjectVersion b/k", 0},
		{`{"Effect":"Allow","Action":["admin:*","kms:*"]},{"Effect":"Allow","Action":"*","Resource":"*"}`, "s3:PutObject b/k", "kms:Decrypt * iam:CreateUser *", 1},
		{`{"Effect":"Allow","NotAction":"s3:GetObject","Resource":"*"}`, "s3:PutObject b/k", "s3:GetObjectVersion b/k iam:CreateUser *", 0},
		{`{"Effect":"Allow","NotAction":"s3:GetObject","NotResource":"arn:aws:s3:::b"}`, "", "iam:CreateUser *", 1},
		{`{"Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::b/${aws:userid}/*"}`, "s3:GetObject b/ann/k", "s3:GetObject b/bob/k", 0},
		{`{"Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::b/${jwt:sub}/*"}`, "", "s3:GetObject b/ann/k", 1},
		{`{"Effect":"Allow","Action":"s3:*","Resource":"*","Condition":{"StringNotEquals":{"aws:groups":"guests"}}}`, "", "s3:GetObject b/k", 1},
		{allowAll + `,{"Effect":"Deny","Action":"s3:*","Resource":"*","Condition":{"StringEquals":{"aws:groups":"guests"}}}`, "", "s3:GetObject b/k", 1},
		{allowAll + `,{"Effect":"Deny","Action":"s3:*","Resource":"arn:aws:s3:::b/*"}`, "s3:ListBucket c", "s3:ListBucket b s3:DeleteBucket b", 0},
		{allowAll + `,{"Effect":"Deny","Action":["s3:GetObject","s3:DeleteObject"],"Resource":"*"}`, "s3:PutObject b/k", "s3:GetObjectVersion b/k s3:DeleteObjectVersion b/k", 0},
		{`{"Effect":"Allow","Action":"s3:GetObject","Resource":"*"},{"Effect":"Allow","Action":"s3:*","Resource":"*","New":1}`, "s3:GetObject b/k", "s3:PutObject b/k", 1},
		{`{"Effect":"Allow","Action":"s3:GetObject","Resource":"*"},{"Effect":"Allow","Action":"s3:*","Resource":"*","Condition":{"Odd":{"s3:prefix":"a"}}}`, "s3:GetObject b/k", "s3:PutObject b/k", 1},
		{allowAll + `,{"Effect":"Deny","Action":"s3:PutBucketPolicy","Resource":"*"}`, "", "s3:PutBucketAcl b s3:PutObjectAcl b/k", 0},
	} {
		notes := 0
		doc, err := identityPolicy([]byte(`{"Statement":[`+c.statements+`]}`), nil, func(string) { notes++ })
		require.NoError(t, err)
		require.Equal(t, c.notes, notes, c.statements)
		for want, pairs := range map[bool]string{true: c.allowed, false: c.denied} {
			for f := strings.Fields(pairs); len(f) > 0 && (doc != nil || want); f = f[2:] {
				p, err := policy.Parse(policy.OfIdentity, doc)
				require.NoError(t, err)
				r := &policy.Request{Action: f[0], Resource: "*", Context: iam.Keys{"aws:username": {"ann"}}}
				if f[1] != "*" {
					r.Resource = "arn:aws:s3:::" + f[1]
				}
				require.Equal(t, want, p.Evaluate(r) == policy.Allow, "%s on %s by %s", f[0], f[1], doc)
			}
		}
	}
}

func TestABucketPolicyOfMinIOIsForTheAnonymous(t *testing.T) {
	notes := 0
	doc, public, err := BucketPolicy([]byte(`{"Statement":[
		{"Effect":"Allow","Principal":{"AWS":["*"]},"Action":"s3:GetObject","Resource":"arn:aws:s3:::b/*"},
		{"Effect":"Allow","Principal":{"AWS":["arn:aws:iam:::user/ann"]},"Action":"s3:*","Resource":"arn:aws:s3:::b/*"}]}`), Bucket{"b", "b", true}, func(string) { notes++ })
	require.NoError(t, err)
	require.True(t, public)
	require.Equal(t, 1, notes)
	p, err := policy.Parse(policy.OfBucket, doc)
	require.NoError(t, err)
	for caller, want := range map[string]policy.Decision{"Anonymous": policy.Allow, "User": policy.Silent} {
		require.Equal(t, want, p.Evaluate(&policy.Request{Action: "s3:GetObject", Resource: "arn:aws:s3:::b/k", Context: iam.Keys{"aws:principaltype": {caller}}}))
	}
}

var exported = map[string]string{
	"policies":       `{"all":{"Statement":[` + allowAll + `]},"diagnostics":{"Statement":[{"Effect":"Allow","Action":["admin:Profiling"]}]},"odd":{"Statement":[{"New":1}]}}`,
	"users":          `{"ann":{"secretKey":"secret-of-ann","status":"enabled"},"off":{"secretKey":"secret-of-off","status":"disabled"}}`,
	"groups":         `{"idle":{"status":"disabled","members":["ann"]}}`,
	"user_mappings":  `{"ann":{"policy":"all,deleted"},"off":{"policy":"odd"}}`,
	"group_mappings": `{"idle":{"policy":"all"}}`,
	"svcaccts": `{"ofoff":{"parent":"off","secretKey":"s1","status":"on","sessionPolicy":null,"expiration":"1970-01-01T00:00:00Z"},
		"ofroot":{"parent":"admin","secretKey":"s2","status":"on"}, "ofldap":{"parent":"uid=x","secretKey":"s3","status":"on"},
		"lost":{"parent":"ann","secretKey":"s4","status":"on","claims":{"sa-policy":"embedded-policy"}}}`,
}

func zipped(t *testing.T, files map[string]string) []byte {
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for name, text := range files {
		w, err := z.CreateHeader(&zip.FileHeader{Name: "iam-assets/" + name + ".json"})
		require.NoError(t, err)
		_, _ = w.Write([]byte(text))
	}
	require.NoError(t, z.Close())
	return b.Bytes()
}

func read(t *testing.T, archive []byte) (*Archive, error) {
	name := filepath.Join(t.TempDir(), "iam.zip")
	require.NoError(t, os.WriteFile(name, archive, 0o600))
	return ReadArchive(name)
}

func TestUsers(t *testing.T) {
	a, err := read(t, zipped(t, exported))
	require.NoError(t, err)
	var noted []string
	note := func(entity, _ string) { noted = append(noted, entity) }
	req := a.Translate(Options{SourceKey: "admin", ForeignBuckets: []string{"ours"}, Note: note, Omit: note})
	require.Equal(t, []client.ImportedGroup{{Name: "idle"}}, req.Groups)
	require.Equal(t, []client.ImportedUser{
		{Name: "ann", Policies: []string{"all", foreignPolicy}, Groups: []string{"idle"}, Keys: []client.ImportedKey{{ID: "ann", Secret: "secret-of-ann", Inactive: true}}},
		{Name: "off", Policies: []string{"odd", foreignPolicy}, Keys: []client.ImportedKey{{ID: "off", Secret: "secret-of-off", Inactive: true}, {ID: "ofoff", Secret: "s1", Inactive: true}}},
		{Name: "admin", Policies: []string{rootPolicy, foreignPolicy}, Keys: []client.ImportedKey{{ID: "ofroot", Secret: "s2"}}},
	}, req.Users)
	require.Equal(t, []string{"policy odd", "policy " + foreignPolicy, "group idle", "service account lost", "user ann", "user admin", "service account ofldap"}, noted)
}

func TestADamagedArchiveIsRejected(t *testing.T) {
	whole, incomplete, broken := zipped(t, exported), maps.Clone(exported), maps.Clone(exported)
	delete(incomplete, "group_mappings")
	broken["users"] = `{"ann":{"secretKey":secret-of-ann}}`
	for want, archive := range map[string][]byte{
		"not a valid zip":         whole[:len(whole)/2],
		"checksum":                bytes.Replace(whole, []byte("secret-of-ann"), []byte("secret-of-Ann"), 1),
		"no group_mappings.json":  zipped(t, incomplete),
		"users.json: it is not v": zipped(t, broken),
	} {
		_, err := read(t, archive)
		require.ErrorContains(t, err, want)
	}
}

func TestPoliciesFollowARenamedBucket(t *testing.T) {
	doc, err := identityPolicy([]byte(`{"Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::old/*"},
		{"Effect":"Deny","Action":"s3:PutObject","Resource":"arn:aws:s3:::ol*"}]}`), map[string]string{"old": "new"}, func(problem string) { t.Error(problem) })
	require.NoError(t, err)
	p, err := policy.Parse(policy.OfIdentity, doc)
	require.NoError(t, err)
	for request, want := range map[string]policy.Decision{"s3:GetObject new/k": policy.Allow, "s3:PutObject new/k": policy.Deny, "s3:GetObject old/k": policy.Silent} {
		action, resource, _ := strings.Cut(request, " ")
		require.Equal(t, want, p.Evaluate(&policy.Request{Action: action, Resource: "arn:aws:s3:::" + resource, Context: iam.Keys{}}), request)
	}
}

func TestAPolicyNameMayHaveSpaces(t *testing.T) {
	files := maps.Clone(exported)
	files["policies"] = `{"read all":{"Statement":[` + allowAll + `]},"no read":{"Statement":[{"Effect":"Deny","Action":"s3:GetObject","Resource":"*"}]}}`
	files["user_mappings"] = `{"ann":{"policy":"read all, no read,"}}`
	a, err := read(t, zipped(t, files))
	require.NoError(t, err)
	ignore := func(_, _ string) {}
	require.Equal(t, []string{"read all", "no read"}, a.Translate(Options{Note: ignore, Omit: ignore}).Users[0].Policies)
}
