package policy

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

type keys map[string][]string

func (k keys) Values(key string) []string { return k[key] }

func document(statements ...string) []byte {
	return []byte(`{"Version":"2012-10-17","Statement":[` + strings.Join(statements, ",") + `]}`)
}

func mustParse(t testing.TB, statements ...string) *Policy {
	t.Helper()
	p, err := Parse(OfBucket, document(statements...))
	require.NoError(t, err)
	return p
}

const allowAll = `{"Effect":"Allow","Principal":"*","Action":"*","Resource":"*"}`

func allowIf(condition string) string {
	return strings.TrimSuffix(allowAll, "}") + `,"Condition":{` + condition + `}}`
}

// D.1 Matching; D.2 step 2.
func TestStatements(t *testing.T) {
	p := mustParse(t,
		`{"Effect":"Allow","Principal":{"AWS":["1","2"],"Service":"logs"},"Action":["x:Get*","x:Pu?"],"Resource":"arn:b/*"}`,
		`{"Effect":"Allow","Principal":{"AWS":"*"},"NotAction":"x:*","NotResource":["arn:b/*","arn:c"]}`,
		`{"Effect":"Deny","NotPrincipal":{"AWS":"1"},"Action":"x:GetSecret","Resource":"*"}`,
		`{"Effect":"Allow","Principal":"*","Action":"x:List","Resource":"arn:home/${aws:username}/${*}"}`,
	)
	one, two := []Principal{{CanonicalUser, "c"}, {AWS, "1"}}, []Principal{{AWS, "2"}}
	for _, c := range []struct {
		who              []Principal
		action, resource string
		want             Decision
	}{
		{one, "x:GetThing", "arn:b/k/l", Allow},
		{one, "X:GETTHING", "arn:b/", Allow},
		{one, "x:GetThing", "arn:B/k", Silent},
		{one, "x:Put", "arn:b/k", Allow},
		{one, "x:Puts", "arn:b/k", Silent},
		{[]Principal{{Service, "logs"}}, "x:Put", "arn:b/k", Allow},
		{[]Principal{{Service, "1"}}, "x:Put", "arn:b/k", Silent},
		{nil, "x:Put", "arn:b/k", Silent},
		{nil, "y:Put", "arn:d", Allow},
		{nil, "y:Put", "arn:c", Silent},
		{one, "x:GetSecret", "arn:b/k", Allow},
		{two, "x:GetSecret", "arn:b/k", Deny},
		{nil, "x:GetSecret", "arn:b/k", Deny},
		{nil, "x:List", "arn:home/a*/*", Allow},
		{nil, "x:List", "arn:home/ab/*", Silent},
		{nil, "x:List", "arn:home/a*/k", Silent},
	} {
		got := p.Evaluate(&Request{Principals: c.who, Action: c.action, Resource: c.resource, Context: keys{"aws:username": {"a*"}}})
		require.Equal(t, c.want, got, "%+v", c)
	}
}

// D.1 Operators, Combination, Variables. The request has k:k with the values that | parts,
// or not at all for "-".
func TestConditions(t *testing.T) {
	for _, c := range []struct{ operator, values, holds, fails string }{
		{"StringEquals", `["a","b*"]`, "a b* c|a", "A bb -"},
		{"StringNotEquals", `["a","b"]`, "c - c|d", "a b c|a"},
		{"StringEqualsIgnoreCase", `"Äb"`, "äB", "a -"},
		{"StringNotEqualsIgnoreCase", `"x${k:v}"`, "x -", "XVAR"},
		{"StringLike", `"a*c?"`, "acd abbcä acccd", "ac bacd -"},
		{"StringNotLike", `"a*"`, "b -", "a ab"},
		{"StringEqualsIfExists", `"a"`, "a -", "b"},
		{"StringEquals", `"${K:V}/${k:none, 'd'}${$}${?}"`, "var/d$?", "var/d$x"},
		{"StringLike", `"${k:none}*"`, "", "a -"},
		{"StringNotEquals", `"${k:none}"`, "a", ""},
		{"NumericEquals", `10`, "10 10.0", "11 x -"},
		{"NumericNotEquals", `"10"`, "11 -", "10"},
		{"NumericLessThan", `10`, "9 -1", "10 NaN"},
		{"NumericLessThanEquals", `10`, "9 10", "11"},
		{"NumericGreaterThan", `1.2`, "1.3", "1.2"},
		{"NumericGreaterThanEquals", `1.2`, "1.2 2", "1.1"},
		{"DateEquals", `"2030-01-01"`, "2030-01-01T01:00:00+01:00 1893456000", "1893456001 x"},
		{"DateNotEquals", `1893456000`, "2031-01 -", "2030-01-01T00:00Z"},
		{"DateLessThan", `"2030-01-01"`, "2029-12-31T23:59:59.5Z", "2030-01-01"},
		{"DateLessThanEquals", `"2030-01-01"`, "2030-01-01", "2030-01-02"},
		{"DateGreaterThan", `"2030-01-01"`, "2030-01-02", "2030-01-01"},
		{"DateGreaterThanEquals", `"2030-01-01"`, "2030-01-01", "2029-01-01"},
		{"Bool", `false`, "false False", "true -"},
		{"BoolIfExists", `"false"`, "false -", "true"},
		{"BinaryEquals", `"QQ=="`, "QQ==", "Qg== -"},
		{"IpAddress", `["10.0.0.9/8","2001:db8::/32","192.0.2.1"]`, "10.1.2.3 ::ffff:10.0.0.1 2001:db8::1 192.0.2.1", "192.0.2.2 x -"},
		{"NotIpAddress", `"10.0.0.0/8"`, "11.0.0.1 -", "10.0.0.1"},
		{"ArnLike", `"arn:aws:x:*:1:r/*"`, "arn:aws:x:eu:1:r/a:b arn:aws:x::1:r/", "arn:aws:x:eu:2:z:1:r/a arn -"},
		{"ArnEquals", `"arn:aws:x:::${k:v}"`, "arn:aws:x:::var", "arn:aws:x:::v"},
		{"ArnNotLike", `"arn:*"`, "x -", "arn:aws:x:::b"},
		{"ArnNotEquals", `"arn:aws:x:::b"`, "arn:aws:x:::c", "arn:aws:x:::b"},
		{"Null", `true`, "-", "a"},
		{"Null", `"false"`, "a", "-"},
		{"ForAllValues:StringEquals", `["a","b"]`, "a a|b -", "a|c"},
		{"ForAllValues:StringNotEquals", `["a","b"]`, "c|d -", "c|a"},
		{"ForAnyValue:StringEquals", `["a","b"]`, "c|a", "c -"},
		{"ForAnyValue:StringNotEquals", `["a","b"]`, "a|c", "a|b -"},
		{"ForAnyValue:StringLikeIfExists", `"a*"`, "c|ab -", "c"},
	} {
		p := mustParse(t, allowIf(fmt.Sprintf(`%q:{"K:k":%s}`, c.operator, c.values)))
		for want, cases := range map[Decision]string{Allow: c.holds, Silent: c.fails} {
			for _, got := range strings.Fields(cases) {
				context := keys{"k:v": {"var"}}
				if got != "-" {
					context["k:k"] = strings.Split(got, "|")
				}
				require.Equal(t, want, p.Evaluate(&Request{Context: context}), "%s %s of %s", c.operator, c.values, got)
			}
		}
	}
}

func TestAllOperatorsAndKeysMustHold(t *testing.T) {
	p := mustParse(t, allowIf(`"StringEquals":{"k:a":"1","k:b":"1"},"Bool":{"k:c":true}`))
	for _, missing := range []string{"", "k:a", "k:b", "k:c"} {
		context := keys{"k:a": {"1"}, "k:b": {"1"}, "k:c": {"true"}}
		delete(context, missing)
		require.Equal(t, missing == "", p.Evaluate(&Request{Context: context}) == Allow, missing)
	}
}

func TestTheFirstVersionHasNoVariables(t *testing.T) {
	p, err := Parse(OfBucket, []byte(`{"Statement":{"Effect":"Allow","Principal":"*","Action":"*","Resource":"arn:${k:v}"}}`))
	require.NoError(t, err)
	require.Equal(t, Allow, p.Evaluate(&Request{Resource: "arn:${k:v}"}))
}

func TestRefused(t *testing.T) {
	with := func(old, new string) string { return string(document(strings.Replace(allowAll, old, new, 1))) }
	condition := func(c string) string { return string(document(allowIf(c))) }
	for doc, want := range map[string]string{
		``:                                "not valid JSON",
		`[]`:                              "one JSON object",
		`{"Statement"}`:                   "not valid JSON",
		string(document(allowAll)) + "{}": "one JSON object",
		"{\"Id\":\"\xff\"}":               "UTF-8",
		strings.Repeat("[", 9000):         "too deeply",
		strings.Repeat(" ", OfBucket.MaxSize()+1): "at most 20480",
		`{"Version":"2020-01-01"}`:                "Version",
		`{"Version":{}}`:                          "Version",
		`{"Statement":[]}`:                        "no Statement",
		`{"Statement":[1]}`:                       "must be an object",
		with(`"Effect"`, `"effect"`):              `unknown element "effect"`,
		with(`"Allow"`, `"allow"`):                "Allow or Deny",
		with(`{`, `{"Effect":"Deny",`):            "more than once",
		with(`{`, `{"NotAction":"x:y",`):          "either Action or NotAction",
		with(`"Principal":"*",`, ``):              "either Principal",
		with(`"Principal`, `"NotPrincipal`):       "use it with Deny",
		with(`l":"*"`, `l":"bob"`):                "a principal is",
		with(`l":"*"`, `l":{"AWS":"a*"}`):         "without wildcards",
		with(`l":"*"`, `l":{"AWS":[]}`):           "empty",
		with(`n":"*"`, `n":"Get"`):                "not an action",
		with(`n":"*"`, `n":[1]`):                  "list of strings",
		with(`e":"*"`, `e":"b/*"`):                "not an ARN",
		with(`e":"*"`, `e":"arn:${k:v"`):          "variable",

		condition(`"StringEqual":{"k:k":"a"}`):         "not a condition operator",
		condition(`"NullIfExists":{"k:k":true}`):       "not a condition operator",
		condition(`"Bool":{}`):                         "with keys",
		condition(`"Bool":{"k":true}`):                 "not a condition key",
		condition(`"Bool":{"k:k":null}`):               "list of strings",
		condition(`"Bool":{"k:k":"yes"}`):              "neither true nor false",
		condition(`"NumericEquals":{"k:k":"Inf"}`):     "not a number",
		condition(`"DateEquals":{"k:k":"today"}`):      "not a date",
		condition(`"IpAddress":{"k:k":"10.0.0.0/33"}`): "not an address",
	} {
		_, err := Parse(OfBucket, []byte(doc))
		require.ErrorContains(t, err, want, "%.200s", doc)
	}
}

// BPA-2.
func TestPublic(t *testing.T) {
	for statement, want := range map[string]bool{
		allowAll: true,
		strings.Replace(allowAll, "Allow", "Deny", 1):               false,
		strings.Replace(allowAll, `"*"`, `{"AWS":"1"}`, 1):          false,
		strings.Replace(allowAll, `"*"`, `{"AWS":["1","*"]}`, 1):    true,
		allowIf(`"IpAddress":{"aws:SourceIp":"10.0.0.0/8"}`):        false,
		allowIf(`"IpAddress":{"aws:SourceIp":"10.0.0.0/7"}`):        true,
		allowIf(`"IpAddress":{"aws:SourceIp":["::1","2001::/31"]}`): true,
		allowIf(`"NotIpAddress":{"aws:SourceIp":"10.0.0.1"}`):       true,
		allowIf(`"StringLike":{"aws:SourceVpc":"vpc-1"}`):           false,
		allowIf(`"StringLike":{"aws:SourceVpc":"vpc-*"}`):           true,
		allowIf(`"StringEquals":{"aws:userid":"${aws:userid}"}`):    true,
		allowIf(`"StringEqualsIfExists":{"aws:userid":"1"}`):        true,
		allowIf(`"ForAllValues:StringEquals":{"aws:userid":"1"}`):   true,
		allowIf(`"StringEquals":{"aws:userid":"anonymous"}`):        true,
		allowIf(`"Null":{"aws:userid":"false"}`):                    true,
		allowIf(`"StringEquals":{"aws:Referer":"secret"}`):          true,
	} {
		require.Equal(t, want, mustParse(t, statement).Public(), statement)
	}
}

func TestMatchAgreesWithRegexp(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		wildcards := rapid.StringOfN(rapid.RuneFrom([]rune("aä$**?")), 0, 7, -1).Draw(t, "pattern")
		re := regexp.MustCompile("^" + strings.NewReplacer("*", ".*", "?", ".", "$", `\$`).Replace(wildcards) + "$")
		for _, s := range rapid.SliceOfN(rapid.StringOfN(rapid.RuneFrom([]rune("aaäö$")), 0, 7, -1), 20, 20).Draw(t, "texts") {
			require.Equal(t, re.MatchString(s), Match(wildcards, s), s)
		}
	})
}

func TestAnEvaluationThatTakesTooLongDenies(t *testing.T) {
	p := mustParse(t, allowIf(`"StringNotLike":{"k:k":"*`+strings.Repeat("a?", 2000)+`b"}`))
	require.Equal(t, Allow, p.Evaluate(&Request{Context: keys{"k:k": {"short"}}}))
	require.Equal(t, Deny, p.Evaluate(&Request{Context: keys{"k:k": {strings.Repeat("a", 8000)}}}))
}

// BenchmarkEvaluate asks a policy of the largest size, of which every statement must be
// followed to its resources and every fourth to its conditions.
func BenchmarkEvaluate(b *testing.B) {
	var statements []string
	for i := 0; len(document(statements...)) < OfBucket.MaxSize()-300; i++ {
		resource := fmt.Sprintf("team-%d/*", i)
		if i%4 == 0 {
			resource = "*/reports/*.csv"
		}
		statements = append(statements, fmt.Sprintf(`{"Effect":"Allow","Principal":"*","Action":["s3:PutObject","s3:Get*"],`+
			`"Resource":"arn:aws:s3:::bucket/%s","Condition":{"IpAddress":{"aws:SourceIp":"10.%d.0.0/16"}}}`, resource, i))
	}
	p := mustParse(b, statements...)
	r := &Request{Action: "s3:GetObject", Resource: "arn:aws:s3:::bucket/team-x/reports/2030/01.csv", Context: keys{"aws:sourceip": {"192.0.2.1"}}}
	for b.Loop() {
		if p.Evaluate(r) != Silent {
			b.Fatal("a statement applies")
		}
	}
}

// FuzzPolicy checks that nothing panics, that a policy which is not public allows nothing to
// a stranger, and that one more Deny always wins.
func FuzzPolicy(f *testing.F) {
	f.Add(document(allowAll), "x")
	f.Add(document(allowIf(`"ForAnyValue:ArnLike":{"aws:SourceArn":["arn:*:${k:v, 'a'}?"]},"NumericLessThan":{"k:k":3}`)), "arn:a:b")
	f.Add(document(allowIf(`"IpAddress":{"aws:SourceIp":"10.0.0.0/8"},"DateLessThan":{"k:k":"2030-01-01"}`)), "2020-01")
	f.Add(document(`{"Effect":"Deny","NotPrincipal":{"AWS":["1"]},"NotAction":"x:*","NotResource":"arn:*a?${*}"}`), "arn:aa*")
	f.Fuzz(func(t *testing.T, doc []byte, text string) {
		p, err := Parse(OfBucket, doc)
		if err != nil {
			return
		}
		r := &Request{Action: text, Resource: text, Context: keys{"k:k": {text}, "k:v": {text, text}}}
		if p.Evaluate(r) == Allow {
			require.True(t, p.Public())
		}
		p.statements = append(p.statements, statement{effect: Deny, everyone: true, notAction: true, notResource: true})
		require.Equal(t, Deny, p.Evaluate(r))
	})
}
