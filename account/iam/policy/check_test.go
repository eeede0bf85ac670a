package policy

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const ciProvider = "arn:aws:iam::123456789012:oidc-provider/ci.example.com/org"

func denyIf(kind Kind, action, key string) []byte {
	rest := map[Kind]string{
		OfIdentity: `"Resource":"*"`, OfKey: `"Resource":"*","Principal":"*"`, OfTrust: `"Principal":{"Federated":"` + ciProvider + `"}`,
	}[kind]
	return document(fmt.Sprintf(`{"Effect":"Deny","Action":%s,%s,"Condition":{"StringEquals":{%q:"x"}}}`, action, rest, key))
}

func TestANewPolicyTestsOnlyKeysThatCanBeSet(t *testing.T) {
	for _, c := range []struct {
		kind        Kind
		action, key string
		rejection   string
	}{
		{OfIdentity, `"*"`, "aws:SourceIp", ""},
		{OfIdentity, `"*"`, "aws:SourceVpce", ""},
		{OfIdentity, `"*"`, "aws:PrincipalTag/team", ""},
		{OfIdentity, `"*"`, "lambda:SourceFunctionArn", ""},
		{OfIdentity, `"ec2:*"`, "ec2:InstanceType", ""},
		{OfIdentity, `"ec2:ModifyInstanceAttribute"`, "ec2:Attribute/UserData", ""},
		{OfIdentity, `["s3:*","rds:*"]`, "rds:DatabaseEngine", ""},
		{OfIdentity, `"rds:*"`, "aws:Anything", ""},
		{OfIdentity, `"s3:*"`, "ci.example.com:sub", ""},
		{OfIdentity, `"s3:*"`, "iam:8080/realms/staff:email", ""},
		{OfIdentity, `"s3:*"`, "saml:sub", ""},
		{OfKey, `"kms:*"`, "kms:EncryptionContext:aws:s3:arn", ""},
		{OfTrust, `"sts:*"`, "CI.example.com/org:groups", ""},
		{OfTrust, `"sts:*"`, "ci.example.com/org:https://example.com/roles", ""},
		{OfTrust, `"sts:*"`, "sts:RoleSessionName", ""},

		{OfIdentity, `"*"`, "aws:SourceIpp", "aws:sourceipp"},
		{OfIdentity, `"*"`, "awz:SourceIp", "awz:sourceip"},
		{OfIdentity, `"*"`, " aws:SourceIp", " aws:sourceip"},
		{OfIdentity, `"*"`, "aws:PrincipalTag/", "aws:principaltag/"},
		{OfIdentity, `["s3:*","rds:*"]`, "s3:prefixes", "s3:prefixes"},
		{OfIdentity, `"s3:*"`, "jwt:sub", "jwt:sub"},
		{OfIdentity, `"s3:*"`, "ci.example.com:groups", "only a trust policy"},
		{OfIdentity, `"s3:*"`, "saml:mail", "only a trust policy"},
		{OfIdentity, `"kms:*"`, "kms:TrailingDaysWithoutKeyUsage", "not supported for kms:DisableKey"},
		{OfKey, `"kms:*"`, "kms:ViaServices", "kms:viaservices"},
		{OfTrust, `"sts:*"`, "sts:ExternalIdentifier", "sts:externalidentifier"},
		{OfTrust, `"sts:*"`, "saml:groups", "saml:groups"},
		{OfTrust, `"sts:*"`, "https://ci.example.com/org:sub", "scheme"},
		{OfTrust, `"sts:*"`, "ci.example.com:sub", "write ci.example.com/org:CLAIM"},
		{OfTrust, `"sts:AssumeRoleWithWebIdentiy"`, "aws:SourceIp", "sts:AssumeRoleWithWebIdentiy"},
		{OfIdentity, `"s3: GetObject"`, "aws:SourceIp", "s3: GetObject"},
	} {
		doc := denyIf(c.kind, c.action, c.key)
		_, err := ParseNew(c.kind, doc)
		if c.rejection == "" {
			assert.NoError(t, err, c.key)
		} else {
			assert.ErrorContains(t, err, c.rejection, c.key)
		}
		_, err = ParseStored(c.kind, doc)
		assert.NoError(t, err, c.key)
	}
}

func TestANewPolicyNamesOnlyResourcesThatCanMatch(t *testing.T) {
	for resource, valid := range map[string]bool{
		"*": true, "arn:*": true, "arn:aws:s3:*": true, "arn:aws:s3:*/logs": true, "arn:aws:s3:::b/${aws:username}/*": true,
		"arn:aws:s3::b/*": false, "arn:aws:s3:b": false, "arn:aws:s3:::b/${aws:user}/*": false,
	} {
		_, err := ParseNew(OfIdentity, document(fmt.Sprintf(`{"Effect":"Deny","Action":"s3:*","Resource":%q}`, resource)))
		assert.Equal(t, valid, err == nil, "%s: %v", resource, err)
	}
}

func TestAStoredPolicyWithAnUnknownKeyFailsSafe(t *testing.T) {
	for rest, want := range map[string]Decision{
		`"Deny","Resource":"*","Condition":{"StringEquals":{"aws:typo":"x"}}`:                     Deny,
		`"Deny","Resource":"*","Condition":{"StringEquals":{"aws:username":"${aws:typo}"}}`:       Deny,
		`"Deny","Resource":"*","Condition":{"StringEquals":{"aws:typo":"x","aws:username":"bo"}}`: Silent,
		`"Deny","Resource":"*","Condition":{"StringEquals":{"aws:SourceVpc":"x"}}`:                Silent,
		`"Deny","Resource":"arn:aws:s3:::b/${aws:typo}"`:                                          Deny,
		`"Deny","Resource":"arn:aws:s3:::other/${aws:typo}"`:                                      Silent,
		`"Deny","NotResource":"arn:aws:s3:::b/${aws:typo}"`:                                       Deny,
		`"Allow","Resource":"*","Condition":{"StringNotEquals":{"aws:typo":"x"}}`:                 Silent,
		`"Allow","Resource":"*","Condition":{"StringNotEquals":{"aws:SourceVpc":"x"}}`:            Allow,
		`"Allow","Resource":"arn:aws:s3:::b/${aws:typo}"`:                                         Silent,
		`"Allow","NotResource":"arn:aws:s3:::b/${aws:typo}"`:                                      Silent,
	} {
		p, err := ParseStored(OfIdentity, document(`{"Action":"s3:*","Effect":`+rest+`}`))
		require.NoError(t, err)
		r := &Request{Action: "s3:GetObject", Resource: "arn:aws:s3:::b/k", Context: keys{"aws:username": {"ann"}}}
		assert.Equal(t, want, p.Evaluate(r), rest)
		assert.Equal(t, want, p.Explain(r)[0].Decision, rest)
	}
}

func TestAMappedNetworkMatchesIPv4Clients(t *testing.T) {
	p := mustParse(t, allowIf(`"IpAddress":{"aws:SourceIp":"::ffff:192.0.2.0/120"}`))
	require.Equal(t, Allow, p.Evaluate(&Request{Context: keys{"aws:sourceip": {"192.0.2.7"}}}))
	require.Equal(t, Silent, p.Evaluate(&Request{Context: keys{"aws:sourceip": {"192.0.3.7"}}}))
}
