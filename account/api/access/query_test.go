package access_test

import (
	"crypto/sha256"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/query"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

type queryPage struct {
	MaxItems *int `valid:"min=1,max=1000"`
}

type queryTag struct {
	Key   string `valid:"required,max=3"`
	Value *string
}

type queryShape struct {
	queryPage
	Name   string     `valid:"required,min=2" pattern:"[a-z<]+"`
	Kinds  []string   `json:"Kind,omitempty" valid:"max=2,enum=A|B"`
	Words  []string   `query:",omitempty" each:"min=1"`
	Tags   []queryTag `query:",omitempty"`
	Counts map[string]float64
	At     time.Time
	Blob   []byte
	On     bool   `query:",omitempty"`
	Hidden string `query:"-"`
}

var queryAPI = &query.API{Namespace: "ns", Operations: map[string]query.Operation{
	"Echo": query.Op(func(_ *access.Request, in *queryShape) (*queryShape, error) { return in, nil }),
	"Open": query.Op(func(*access.Request, *query.None) (*query.None, error) { return nil, nil }).Unsigned(),
	"Fail": query.Op(func(_ *access.Request, in *struct{ Kind store.ErrKind }) (*query.None, error) {
		return nil, store.Errorf(in.Kind, "fail", "node 10.0.0.1")
	}),
}}

func answerForm(form string) *access.Reply {
	return queryAPI.Answer(&access.Request{Request: &http.Request{Method: "POST"}, ID: "id", Who: &iam.Identity{}, Body: []byte(form)}, nil)
}

func TestAFormComesBackAsXML(t *testing.T) {
	form := query.Form("Echo", &queryShape{
		queryPage: queryPage{new(7)}, Name: "a<b", Kinds: []string{"B", "A"}, Tags: []queryTag{{"k", new("")}, {Key: "l"}},
		Counts: map[string]float64{"x": 1.5}, At: time.Unix(1, 0), Blob: []byte{0xfb}, On: true,
	})
	require.Equal(t, "k", form.Get("Tags.member.1.Key"))
	require.Equal(t, `<EchoResponse xmlns="ns"><EchoResult><MaxItems>7</MaxItems><Name>a&lt;b</Name><Kind><member>B</member><member>A</member></Kind>`+
		`<Tags><member><Key>k</Key><Value></Value></member><member><Key>l</Key></member></Tags><Counts><entry><key>x</key><value>1.5</value></entry></Counts>`+
		`<At>1970-01-01T00:00:01Z</At><Blob>+w==</Blob><On>true</On></EchoResult><ResponseMetadata><RequestId>id</RequestId></ResponseMetadata></EchoResponse>`+"\n",
		string(answerForm(form.Encode()+"&Hidden=x&Unknown=y&Words=").Body))
}

func TestBadFormsAreRefused(t *testing.T) {
	var many strings.Builder
	for i := range 20_000 {
		fmt.Fprintf(&many, "&%d.a.b", i)
	}
	for form, want := range map[string]string{
		"":                           "Value at &#39;name&#39; failed to satisfy constraint: Member must not be null",
		"Name=a":                     "length greater than or equal to 2",
		"Name=planted1":              "regular expression",
		"Name=ab&MaxItems=0":         "value greater than or equal to 1",
		"Name=ab&MaxItems=planted":   "MalformedInput",
		"Name=ab&Name=ab":            "more than once",
		"Name=planted%zz":            "MalformedInput",
		"Name=%ff":                   "UTF-8",
		"Name.x=ab":                  "MalformedInput",
		"Name=ab&Kind.member.1=C":    "enum value set: [A, B]",
		"Name=ab&Kind.member.2=A":    "member.1, member.2",
		"Name=ab&Kind.1=A":           "member.1, member.2",
		"Name=ab&Kind=A":             "is a structure, list or map",
		"Name=ab&Words.member.1=":    "words.1.member",
		"Name=ab&Tags.member.1.X=1":  "tags.1.member.key",
		"Counts.entry.1.value=NaN":   "MalformedInput",
		strings.Repeat("a.", 17):     "too long",
		"Name=ab" + many.String():    "too many",
		"Name=ab&At=yesterday":       "MalformedInput",
		"Name=ab&Blob=planted%21%21": "MalformedInput",
	} {
		a := answerForm("Action=Echo&" + form)
		require.Equal(t, 400, a.Status, "%.40s", form)
		require.Contains(t, string(a.Body), want, "%.40s", form)
		require.NotContains(t, string(a.Body), "planted")
	}
	require.Contains(t, string(answerForm("Action=Nothing").Body), "<Code>InvalidAction</Code>")
}

func TestOnlyTheClientsOwnFaultsAreExplainedToIt(t *testing.T) {
	for kind, status := range map[store.ErrKind]int{store.KindNotFound: 404, store.KindDenied: 403, store.KindTimeout: 503, store.KindCorrupt: 500} {
		a := answerForm(fmt.Sprintf("Action=Fail&Kind=%d", kind))
		require.Equal(t, status, a.Status)
		require.Equal(t, status < 500, strings.Contains(string(a.Body), "10.0.0.1"))
	}
}

func TestWaysToSignAQuery(t *testing.T) {
	users := iam.New(memstore.New(), [32]byte{1})
	_, err := users.CreateAccount(t.Context(), "alice")
	require.NoError(t, err)
	key, err := users.CreateKey(t.Context(), "alice")
	require.NoError(t, err)
	h, err := query.New(access.Config{Service: "sts", Region: "here", Global: true, Anonymous: true, IAM: users, Logger: slog.New(slog.DiscardHandler)}, queryAPI)
	require.NoError(t, err)
	send := func(method, target, body string, header http.Header) string {
		r, w := httptest.NewRequest(method, target, strings.NewReader(body)), httptest.NewRecorder()
		r.Header = header
		h.ServeHTTP(w, r)
		b, _ := io.ReadAll(w.Body)
		return string(b)
	}
	presign := func(method, region string) string {
		r := httptest.NewRequest(method, "http://cairn/?Action=Echo&Name=ab&X-Amz-Expires=60", nil)
		url, _, err := v4.NewSigner().PresignHTTP(t.Context(), aws.Credentials{AccessKeyID: key.ID, SecretAccessKey: key.Secret},
			r, fmt.Sprintf("%x", sha256.Sum256(nil)), "sts", region, time.Now())
		require.NoError(t, err)
		return url
	}
	for _, region := range []string{"here", "us-east-1", "aws-global", ""} {
		require.Contains(t, send("GET", presign("GET", region), "", nil), "<Name>ab</Name>", region)
	}
	require.Contains(t, send("GET", presign("GET", "there"), "", nil), "expecting &#39;here&#39;")
	require.Contains(t, send("GET", presign("GET", "here")+"&On=true", "", nil), "SignatureDoesNotMatch")
	require.Contains(t, send("POST", presign("POST", "here"), "On=true", nil), "SignatureDoesNotMatch")
	require.Contains(t, send("POST", "/", "Action=Open", nil), "<OpenResponse")
	require.Contains(t, send("POST", "/", "Action=Echo&Name=ab", nil), "MissingAuthenticationToken")
	require.Contains(t, send("POST", "/", "Action=Open", http.Header{"Authorization": {"AWS4-HMAC-SHA256 x"}}), "IncompleteSignature")
}

func FuzzForm(f *testing.F) {
	f.Add("Name=ab&Tags.member.1.Key=k&Counts.entry.1.key=a&Counts.entry.1.value=1&At=2026-01-01T00:00:00Z&Blob=AA%3D%3D")
	f.Fuzz(func(t *testing.T, form string) {
		require.Contains(t, []int{200, 400}, answerForm("Action=Echo&"+form).Status)
	})
}
