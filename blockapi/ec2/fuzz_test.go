package ec2

import (
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/iam"
)

// FuzzAnswer gives the API forms of its own user that nobody checked.
func FuzzAnswer(f *testing.F) {
	e := newEnv(f)
	status, _ := e.do("alice", "Action=CreateVolume&AvailabilityZone=us-east-1a&Size=1&VolumeType=gp3")
	require.Equal(f, 200, status)
	for action := range operations {
		f.Add("Action=" + action + "&VolumeId=vol-00000000100000001&SnapshotId=snap-00000000100000001&Filter.1.Name=tag:a&Filter.1.Value.1=*&MaxResults=1")
	}
	f.Add("Action=CreateVolume&TagSpecification.1.Tag.1.Key=a&TagSpecification.9.Tag.1=&Size=-1")
	f.Fuzz(func(t *testing.T, form string) {
		r := &access.Request{Request: httptest.NewRequest("POST", "/", nil), Who: &iam.Identity{CanonicalID: "alice"}, Body: []byte(form)}
		a := e.answer(r, nil)
		require.NotZero(t, a.Status)
		require.NotEqual(t, 500, a.Status, "%s", a.Err)
		require.NotEmpty(t, outline(t, string(a.Body)))
	})
}

// FuzzMatches compares patterns with regular expressions.
func FuzzMatches(f *testing.F) {
	for _, p := range []string{"*", "a*b?c", `\*`, `\`, "**a**", "?", "é?"} {
		f.Add(p, "axxbyc")
		f.Add(p, "*")
		f.Add(p, "éa")
	}
	f.Fuzz(func(t *testing.T, pattern, value string) {
		if strings.ToValidUTF8(pattern+value, "") != pattern+value || len(pattern) > 100 {
			return
		}
		re := `(?s)^`
		for escaped, rs := false, []rune(pattern); len(rs) > 0; rs = rs[1:] {
			switch r := rs[0]; {
			case escaped:
				re, escaped = re+regexp.QuoteMeta(string(r)), false
			case r == '\\' && len(rs) > 1:
				escaped = true
			case r == '*':
				re += ".*"
			case r == '?':
				re += "."
			default:
				re += regexp.QuoteMeta(string(r))
			}
		}
		require.Equal(t, regexp.MustCompile(re+"$").MatchString(value), matches(pattern, value), "%q %q", pattern, value)
	})
}
