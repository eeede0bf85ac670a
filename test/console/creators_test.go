package console

import (
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/assert"
)

func TestOnlyThoseWhoCanCreateAreOfferedIt(t *testing.T) {
	c := start(t, oneNode...)
	c.root.act(t, "/new/bucket", "name", "mine")
	lists := statement("Allow", "*", "iam:ListUsers", "ec2:DescribeVolumes", "ec2:DescribeAvailabilityZones", "elasticfilesystem:DescribeFileSystems")

	one := c.root.userWith(t, "one", lists,
		statement("Allow", "arn:aws:s3:::mine", "s3:*"), statement("Allow", "arn:aws:s3:::mine/*", "s3:*"),
		statement("Allow", "arn:aws:iam::*:role/*", "iam:*"),
		statement("Allow", "arn:aws:ec2:*:*:volume/vol-1", "ec2:*"),
		statement("Allow", "arn:aws:elasticfilesystem:*:*:file-system/fs-1", "elasticfilesystem:*"))
	many := c.root.userWith(t, "many", lists,
		statement("Allow", "arn:aws:s3:::${aws:username}-*", "s3:*"),
		statement("Allow", "arn:aws:iam::*:user/guest-*", "iam:*"),
		statement("Allow", "arn:aws:ec2:*:*:volume/*", "ec2:*"),
		statement("Allow", "arn:aws:elasticfilesystem:*:*:*", "elasticfilesystem:*"))
	for path, button := range map[string]string{
		"/buckets": "Create a bucket", "/access/users": "Create a user", "/volumes": "Create a volume", "/filesystems": "Create a filesystem",
	} {
		assert.NotContains(t, one.see(t, path).text(), button)
		assert.Contains(t, many.see(t, path).text(), button)
	}
	buckets := many.see(t, "/buckets").text()
	assert.Contains(t, buckets, "names match many-*")
	assert.NotContains(t, buckets, "name no bucket")

	first := c.root.userWith(t, "first", statement("Allow", "arn:aws:s3:::planned", "s3:*"))
	assert.Contains(t, first.see(t, "/buckets").text(), "Create a bucket")
	first.act(t, "/new/bucket", "name", "planned")
	assert.NotContains(t, first.see(t, "/buckets").text(), "Create a bucket")
}

func TestTheOfferOfABucketAgreesWithTheResult(t *testing.T) {
	c := start(t, oneNode...)
	c.root.act(t, "/new/bucket", "name", "taken")
	// In these, @ stands for the start of a bucket's ARN, and NAME for the name that the user tries.
	rule := func(effect, elements string) string { return `{"Effect": "` + effect + `", ` + elements + `}` }
	on := func(effect, resources string) string { return rule(effect, `"Action": "s3:Create*", `+resources) }
	when := func(effect, condition string) string {
		return on(effect, `"Resource": "*", "Condition": {`+condition+`}`)
	}
	all := statement("Allow", "*", "s3:*") + ","
	cases := map[string][]string{ // the user's statements, and those of a boundary
		"deny all buckets":         {all + on("Deny", `"Resource": "@*"`)},
		"deny by service":          {all + on("Deny", `"Resource": "arn:aws:s3:*:*:*"`)},
		"deny objects":             {all + on("Deny", `"Resource": "@*/*"`)},
		"deny other names":         {all + on("Deny", `"Resource": "@other-*"`)},
		"deny short names":         {all + on("Deny", `"Resource": "@???"`)},
		"deny the allowed names":   {on("Allow", `"Resource": "@NAME*"`) + "," + on("Deny", `"Resource": "@try-*"`)},
		"deny some allowed names":  {on("Allow", `"Resource": "@NAME*"`) + "," + on("Deny", `"Resource": "@NAME-*"`)},
		"deny but own names":       {all + on("Deny", `"NotResource": "@${aws:username}*"`)},
		"deny but a taken name":    {all + on("Deny", `"NotResource": ["@taken", "@taken/*"]`)},
		"deny but other names":     {on("Allow", `"Resource": "@NAME*"`) + "," + on("Deny", `"NotResource": "@other-*"`)},
		"allow but all buckets":    {on("Allow", `"NotResource": "@*"`)},
		"allow but other names":    {on("Allow", `"NotResource": "@other-*"`)},
		"allow by a missing tag":   {on("Allow", `"Resource": "@${aws:PrincipalTag/team}*"`)},
		"deny by a missing tag":    {all + on("Deny", `"Resource": "@${aws:PrincipalTag/team}*"`)},
		"allow no valid name":      {on("Allow", `"Resource": "@Team_*"`)},
		"deny other actions":       {all + rule("Deny", `"NotAction": "s3:*", "Resource": "@*"`)},
		"deny all but reading":     {all + rule("Deny", `"NotAction": ["s3:Get*", "s3:List*"], "Resource": "@*"`)},
		"allow but creating":       {rule("Allow", `"NotAction": "s3:CreateBucket", "Resource": "*"`)},
		"boundary of reading":      {all[:len(all)-1], statement("Allow", "*", "s3:List*")},
		"boundary of other names":  {on("Allow", `"Resource": "@NAME*"`), on("Allow", `"Resource": "@other-*"`)},
		"boundary that overlaps":   {on("Allow", `"Resource": "@try-*"`), on("Allow", `"Resource": "@*-x"`)},
		"boundary of the excepted": {on("Allow", `"NotResource": "@try-*"`), on("Allow", `"Resource": "@try-*"`)},
		"boundary that denies":     {all[:len(all)-1], all + on("Deny", `"Resource": "@*"`)},
		"boundary that needs MFA":  {all[:len(all)-1], when("Allow", `"Bool": {"aws:MultiFactorAuthPresent": "true"}`)},
		"allow by signature":       {when("Allow", `"StringEquals": {"s3:signatureversion": "AWS4-HMAC-SHA256"}`)},
	}
	for _, condition := range []string{
		`"IpAddress": {"aws:SourceIp": "192.0.2.0/24"}`, `"IpAddress": {"aws:SourceIp": "127.0.0.0/8"}`,
		`"Bool": {"aws:MultiFactorAuthPresent": "true"}`, `"BoolIfExists": {"aws:MultiFactorAuthPresent": "false"}`,
		`"Bool": {"aws:SecureTransport": "true"}`, `"Bool": {"aws:SecureTransport": "false"}`,
		`"DateLessThan": {"aws:CurrentTime": "2001-01-01T00:00:00Z"}`, `"DateGreaterThan": {"aws:CurrentTime": "2001-01-01T00:00:00Z"}`,
		`"StringEquals": {"aws:UserAgent": "cairn-console"}`, `"StringEquals": {"aws:RequestedRegion": "eu-west-1"}`,
		`"StringEquals": {"aws:RequestTag/team": "a"}`, `"StringNotEquals": {"s3:LocationConstraint": "eu-west-1"}`,
		`"StringEquals": {"aws:PrincipalTag/team": "a"}`, `"StringEquals": {"aws:ResourceAccount": "${aws:PrincipalAccount}"}`,
	} {
		cases["allow if "+condition] = []string{when("Allow", condition)}
		cases["deny if "+condition] = []string{all + when("Deny", condition)}
	}
	var tried, created int
	for title, statements := range cases {
		tried++
		name := fmt.Sprint("try-", tried, "-x")
		fill := strings.NewReplacer("@", "arn:aws:s3:::", "NAME", name).Replace
		u := c.root.userWith(t, name, fill(statements[0]))
		for _, boundary := range statements[1:] {
			c.setBoundary(t, name, `{"Version": "2012-10-17", "Statement": [`+fill(boundary)+`]}`)
		}
		offered := strings.Contains(u.see(t, "/buckets").text(), "Create a bucket")
		u.post(t, "/new/bucket", url.Values{"name": {name}})
		works := failure(c.sdk().HeadBucket(t.Context(), &s3.HeadBucketInput{Bucket: &name})) == nil
		assert.Equal(t, works, offered, title)
		if works {
			created++
		}
	}
	assert.Equal(t, 10+14, created, "ten of the named cases, and one for each condition")
}

func (c *cluster) setBoundary(t *testing.T, user, document string) {
	c.root.act(t, "/new/policy", "name", user, "policy", document)
	arn := regexp.MustCompile(`arn:aws:iam::\d+:policy/` + user).FindString(c.root.see(t, c.root.see(t, "/policies").link(t, user)).text())
	c.shellFor(rootKey)(t, "aws --endpoint-url "+c.S3+" --region us-east-1 iam put-user-permissions-boundary --user-name "+user+" --permissions-boundary "+arn)
}
