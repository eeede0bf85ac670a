package cli

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/cairn-storage/cairn/client"
)

// serveNames returns the address of an admin API that has a few resources of each kind.
func serveNames(t *testing.T) string {
	responses := map[string]any{
		"/v1/nodes":                []client.Zone{{Name: "a", Nodes: []client.Node{{Name: "a1", Disks: []client.Disk{{ID: 7}}}, {Name: "a2"}}}},
		"/v1/buckets":              []client.Bucket{{Name: "photos", Account: "acme"}},
		"/v1/volumes":              []client.Volume{{Name: "db"}, {ID: "vol-2"}},
		"/v1/snapshots":            []client.Snapshot{{ID: "snap-1", VolumeName: "db", Name: "monday"}, {ID: "snap-2", VolumeName: "db", Name: "$(a tag)"}},
		"/v1/files":                []client.Filesystem{{Name: "home"}},
		"/v1/files/home/snapshots": []client.FilesystemSnapshot{{Name: "before"}},
		"/v1/targets":              []client.Target{{Name: "hook", Account: "root"}, {Name: "hook", Account: "acme"}},
	}
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		response, ok := responses[r.URL.Path]
		if !ok {
			w.WriteHeader(http.StatusForbidden)
			response = client.Error{Message: "denied " + r.URL.RequestURI(), Kind: client.KindDenied}
		}
		_ = json.NewEncoder(w).Encode(response) // else the command fails
	}))
	t.Cleanup(api.Close)
	return api.URL
}

func TestCompletion(t *testing.T) {
	address := serveNames(t)
	const files, noFiles = ":0", ":4"
	for line, want := range map[string]string{
		"volume show ":                   "db vol-2 " + noFiles,
		"volume rm d":                    "db " + noFiles,
		"volume delete snap-":            "snap-1 snap-2 " + noFiles,
		"volume map db@":                 "db@monday " + noFiles,
		"volume revert ":                 "db@monday " + noFiles,
		"volume create x --from db@":     "db@monday " + noFiles,
		"fs du ":                         "home " + noFiles,
		"fs delete home@":                "home@before " + noFiles,
		"fs snapshot rm home@":           "home@before " + noFiles,
		"fs restore home /a --snapshot ": "before " + noFiles,
		"mount ":                         "home " + noFiles,
		"mount s3://":                    "s3://photos " + noFiles,
		"mount home ":                    files,
		"bucket usage ":                  "photos " + noFiles,
		"bucket create ":                 files,
		"node ok-to-stop ":               "a1 a2 " + noFiles,
		"plan --without b,":              "b,a b,a1 b,a2 " + noFiles,
		"account show ":                  noFiles, // the list is denied
	} {
		var out, errw strings.Builder
		args := append([]string{"__complete", "--admin", address}, strings.Split(line, " ")...)
		assert.Zero(t, Main(args, nil, &out, &errw), line)
		offered := slices.DeleteFunc(strings.Split(strings.TrimSpace(out.String()), "\n"), func(s string) bool { return s[0] == '-' })
		assert.Equal(t, want, strings.Join(offered, " "), line)
	}
}

func TestShowAndBucketURLs(t *testing.T) {
	address := serveNames(t)
	for _, c := range []struct {
		line, want string
		code       int
	}{
		{"bucket show s3://photos/", `account +acme`, exitOK},
		{"disk show 7 --json", `"node": "a1"`, exitOK},
		{"disk ls", `7 +a1 +\? `, exitOK},
		{"zone show a", `nodes +a1 a2`, exitOK},
		{"node show a3", "see `cairn node list`", exitNotFound},
		{"target show hook", "select one with --account", exitUsage},
		{"account show acme", "denied", exitDenied},
		{"bucket usage s3://photos", "/photos", exitDenied},
		{"bucket lifecycle s3://photos", "/photos", exitDenied},
		{"bucket key rotate s3://photos", "/photos", exitDenied},
		{"bucket signer ls s3://photos", "/photos", exitDenied},
		{"fs unexpose home --bucket s3://photos", "/photos", exitDenied},
		{"metadata ranges s3://photos", "=photos", exitDenied},
	} {
		var out strings.Builder
		assert.Equal(t, c.code, Main(append(strings.Fields(c.line), "--admin", address), nil, &out, &out), c.line)
		assert.Regexp(t, c.want, out.String(), c.line)
		assert.NotContains(t, out.String(), "s3", c.line)
	}
}
