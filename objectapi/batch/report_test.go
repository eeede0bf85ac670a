package batch

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/s3client"
)

func TestNoCellOfAReportBeginsAFormula(t *testing.T) {
	results := []result{
		{task: task{bucket: "=cmd()", key: "-1+1", version: "@v"}, err: &s3client.Error{Status: 400, Code: "+code", Message: " =text"}},
		{task: task{bucket: "b", key: "=a-b"}, err: &s3client.Error{Status: 404, Code: "NoSuchKey"}},
	}
	require.Equal(t, "'=cmd(),%2D1%2B1,'@v,failed,400,'+code,' =text\nb,%3Da-b,,failed,404,NoSuchKey,\n", string(rowsOf(results, failed)))
}
