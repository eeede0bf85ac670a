package s3select

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/s3err"
)

func TestCSVAsPeopleSaveIt(t *testing.T) {
	const clean = "id,town\n1,Oslo\n2,Bern\n3,\"Oslo\"\n"
	count := trial{sql: "SELECT COUNT(*) FROM S3Object WHERE town = 'Oslo'", in: "<CSV><FileHeaderInfo>USE</FileHeaderInfo></CSV>"}
	windows := strings.ReplaceAll(clean, "\n", "\r\n")
	for _, object := range []string{clean, windows, "\ufeff" + windows, strings.ReplaceAll(windows, "\n", "\n\r\n"), strings.TrimSpace(windows)} {
		require.Equal(t, "2\n", count.must(t, object).records, "%q", object)
	}
	count.fails(t, s3err.CSVParsingError, strings.ReplaceAll(clean, "\n", "\r"))
	count.fails(t, s3err.InvalidTextEncoding, strings.Join(strings.Split(clean, ""), "\x00"))
	trial{in: "<CSV><RecordDelimiter>\r\n</RecordDelimiter></CSV>"}.fails(t, s3err.CSVParsingError, clean)

	quoted := trial{in: "<CSV><AllowQuotedRecordDelimiter>true</AllowQuotedRecordDelimiter></CSV>", out: jsonOut}
	require.Equal(t, `{"_1":"a\r\nb"}`+"\n", quoted.must(t, "\"a\r\nb\"\r\n").records)
}
