package policy

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

var byTag = &Set{Varies: func(key string) bool { return strings.HasPrefix(key, "aws:resourcetag/") }}

func withEffect(t testing.TB, effect, rest string) *Policy {
	return mustParse(t, fmt.Sprintf(`{"Effect":%q,"Principal":"*","Action":"x:Do",%s}`, effect, rest))
}

func TestSets(t *testing.T) {
	const objects, volumes = "arn:aws:s3:::data/*", "arn:aws:ec2:r:*:volume/*"
	for _, c := range []struct {
		set, statement string
		denies, allows bool
	}{
		{objects, `"Resource":"*"`, true, true},
		{objects, `"Resource":"arn:aws:s3:::data/*"`, true, true},
		{objects, `"Resource":"arn:aws:s3:::data/secret/*"`, true, false},
		{objects, `"Resource":"arn:aws:s3:::data/?"`, true, false},
		{objects, `"Resource":"arn:aws:s3:::*.key"`, true, false},
		{objects, `"Resource":"arn:aws:s3:::data"`, false, false},
		{objects, `"Resource":"arn:aws:s3:::database/*"`, false, false},
		{objects, `"Resource":"arn:aws:s3:::${aws:username}/*"`, false, false},
		{objects, `"Resource":"arn:aws:s3:::data/${aws:username}/*"`, true, false},
		{objects, `"Resource":"arn:aws:s3:::${aws:ResourceTag/b}/*"`, true, false},
		{objects, `"NotResource":"arn:aws:s3:::data/open/*"`, true, false},
		{objects, `"NotResource":"arn:aws:s3:::data/*"`, false, false},
		{objects, `"NotResource":"arn:aws:s3:::other/*"`, true, true},
		{volumes, `"Resource":"arn:aws:ec2:*:*:volume/*"`, true, true},
		{volumes, `"Resource":"arn:aws:ec2:r:1:volume/*"`, true, false},
		{volumes, `"Resource":"arn:aws:ec2:r:1*"`, true, false},
		{volumes, `"NotResource":"arn:aws:ec2:r:1:*"`, true, false},
		{volumes, `"Resource":"arn:aws:ec2:*:*:instance/*"`, false, false},
		{volumes, `"Resource":"arn:aws:ec2:elsewhere:*:volume/*"`, false, false},
		{volumes, `"Resource":"*","Condition":{"StringEquals":{"aws:ResourceTag/env":"prod"}}`, true, false},
		{volumes, `"Resource":"*","Condition":{"StringNotEquals":{"aws:ResourceTag/env":"prod"}}`, true, false},
		{volumes, `"Resource":"*","Condition":{"StringEquals":{"aws:username":"${aws:ResourceTag/owner}"}}`, true, false},
		{volumes, `"Resource":"*","Condition":{"StringEquals":{"aws:ResourceTag/env":"prod","aws:username":"bob"}}`, false, false},
		{volumes, `"Resource":"*","Condition":{"StringEquals":{"aws:username":"ann"}}`, true, true},
	} {
		r := &Request{Action: "x:Do", Resource: c.set, Set: byTag, Context: keys{"aws:username": {"ann"}}}
		assert.Equal(t, c.denies, withEffect(t, "Deny", c.statement).Evaluate(r) == Deny, "Deny %s", c.statement)
		assert.Equal(t, c.allows, withEffect(t, "Allow", c.statement).Evaluate(r) == Allow, "Allow %s", c.statement)
	}
}

func TestASetGetsNoMoreThanAnyMember(t *testing.T) {
	rapid.Check(t, func(draw *rapid.T) {
		const bucket = "arn:aws:s3:::b/"
		element := rapid.SampledFrom([]string{"Resource", "NotResource"}).Draw(draw, "element")
		statement := fmt.Sprintf("%q:%q", element, bucket+rapid.StringMatching(`[ab*?]{0,4}`).Draw(draw, "pattern"))
		prefix := bucket + rapid.StringMatching(`[ab]{0,2}`).Draw(draw, "prefix")
		set := &Request{Action: "x:Do", Resource: prefix + "*", Set: byTag}
		member := &Request{Action: "x:Do", Resource: prefix + rapid.StringMatching(`[ab]{0,3}`).Draw(draw, "rest")}
		denying, allowing := withEffect(t, "Deny", statement), withEffect(t, "Allow", statement)
		require.GreaterOrEqual(draw, denying.Evaluate(set), denying.Evaluate(member))
		require.LessOrEqual(draw, allowing.Evaluate(set), allowing.Evaluate(member))
	})
}
