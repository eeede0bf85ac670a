package redact

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestText(t *testing.T) {
	for text, want := range map[string]string{
		"node a1 at 10.0.0.1:7400, disk /srv/1":            "node a1 at 10.0.0.1:7400, disk /srv/1",
		"at https://[::1]:9001, or http://a1.example":      "at https://[::1]:9001, or http://a1.example",
		"amqp://ann:p@ss@broker:5672 is down":              "amqp://[redacted]@broker:5672 is down",
		"redis://ann:12/34@broker is down":                 "redis://[redacted] is down",
		"https://ann:password is no URL":                   "https://[redacted] is no URL",
		`err="Post \"https://hooks.example/T0/pw\": EOF"`:  `err="Post \"https://hooks.example/[redacted]\": EOF"`,
		"http://s3/b/k?X-Amz-Signature=ab&x=y failed":      "http://s3/[redacted] failed",
		"GET /b?X-Amz-Security-Token=abc&x=y failed":       "GET /b?X-Amz-Security-Token=[redacted] failed",
		"Authorization: Bearer abc":                        "Authorization: Bearer [redacted]",
		"AKIAABCDEFGHIJKLMNOP, ASIAABCDEFGHIJKLMN23: gone": "[redacted], [redacted]: gone",
	} {
		assert.Equal(t, want, Text(text))
		assert.Equal(t, want, Text(want), "a second pass changes nothing")
	}
}

func TestJSONStaysValid(t *testing.T) {
	b, err := json.Marshal([]string{`Get "http://h/?a=b&c=d": EOF`, "s3://b/k\nnext", `token=a\`})
	require.NoError(t, err)
	var got []string
	require.NoError(t, json.Unmarshal([]byte(Text(string(b))), &got))
	require.Equal(t, []string{`Get "http://h/[redacted]": EOF`, "s3://b/[redacted]\nnext", `token=[redacted]\`}, got)
}

func TestValue(t *testing.T) {
	for value, want := range map[string]string{
		"/srv/@cairn":           "/srv/@cairn",
		"ann:pw@host:9000":      Mark,
		"https://ann:1 2@host":  Mark,
		"https://ann:pw@host:1": "https://[redacted]@host:1",
	} {
		assert.Equal(t, want, Value(value))
	}
}

func TestTokensAndPrivateKeys(t *testing.T) {
	const secret = "AbCdEfGh0123456789_-AbCdEfGh0123456789"
	for text, want := range map[string]string{
		"bad cairn-join-" + secret + ", again":                                 "bad cairn-join-[redacted], again",
		`"cairn-metrics-` + secret + `"`:                                       `"cairn-metrics-[redacted]"`,
		"bucket=cairn-metrics-archive":                                         "bucket=cairn-metrics-archive",
		`"-----BEGIN PRIVATE KEY-----\nMIGH+/==\n-----END PRIVATE KEY-----\n"`: `"[redacted]\n"`,
		"key -----BEGIN EC PRIVATE KEY-----\nMIGH":                             "key [redacted]",
	} {
		assert.Equal(t, want, Text(text))
	}
}
