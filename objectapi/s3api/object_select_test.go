package s3api

import (
	"bytes"
	"context"
	"net/http"
	"runtime"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/parquet-go/parquet-go"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func selectCSV(bucket, key, sql string) *s3.SelectObjectContentInput {
	return &s3.SelectObjectContentInput{
		Bucket: &bucket, Key: &key, Expression: &sql, ExpressionType: types.ExpressionTypeSql,
		InputSerialization:  &types.InputSerialization{CSV: &types.CSVInput{}},
		OutputSerialization: &types.OutputSerialization{CSV: &types.CSVOutput{}},
	}
}

// selected returns the records of a select, and the error that came in place of
// the answer or of its end.
func selected(t *testing.T, c *s3.Client, in *s3.SelectObjectContentInput) (string, error) {
	out, err := c.SelectObjectContent(t.Context(), in)
	if err != nil {
		return "", err
	}
	stream := out.GetStream()
	defer stream.Close()
	var records strings.Builder
	ended := false
	for event := range stream.Events() {
		if r, ok := event.(*types.SelectObjectContentEventStreamMemberRecords); ok {
			records.Write(r.Value.Payload)
		}
		_, ended = event.(*types.SelectObjectContentEventStreamMemberEnd)
	}
	require.Equal(t, stream.Err() == nil, ended, "%v", stream.Err())
	return records.String(), stream.Err()
}

// TestSelect proves S3-13 with the SDK.
func TestSelect(t *testing.T) {
	e := newEnv(t)
	b := e.bucket("tables")
	line := "1," + strings.Repeat("x", 997) + "\n"
	e.put(b, "large.csv", []byte(strings.Repeat(line, 9000)+"oops,\n"))

	got, err := selected(t, e.alice(), selectCSV(b, "large.csv", "SELECT COUNT(*), SUM(CHAR_LENGTH(_2)) FROM S3Object"))
	require.NoError(t, err)
	require.Equal(t, "9001,8973000\n", got, "across blocks and blobs")

	in := selectCSV(b, "large.csv", "SELECT CAST(_1 AS INT), _2 FROM S3Object")
	in.ScanRange = &types.ScanRange{End: aws.Int64(3000)}
	_, err = selected(t, e.alice(), in)
	code(t, "CastFailed", err)
	status(t, 400, err)

	in.ScanRange.End = aws.Int64(500_000)
	got, err = selected(t, e.alice(), in)
	code(t, "CastFailed", err)
	require.True(t, strings.HasPrefix(got, line), "an error behind the first records is an event")

	var file bytes.Buffer
	require.NoError(t, parquet.Write(&file, []struct{ ID, Price int64 }{{1, 10}, {2, 20}}))
	e.put(b, "t.parquet", file.Bytes())
	in = selectCSV(b, "t.parquet", "SELECT s.id FROM S3Object s WHERE price > 10")
	in.InputSerialization = &types.InputSerialization{Parquet: &types.ParquetInput{}}
	got, err = selected(t, e.alice(), in)
	require.NoError(t, err)
	require.Equal(t, "2\n", got)

	_, err = selected(t, e.alice(), selectCSV(b, "absent", "SELECT * FROM S3Object"))
	code(t, "NoSuchKey", err)
	_, err = selected(t, e.client(e.user("bob")), in)
	code(t, "AccessDenied", err)
}

func TestSelectReadsAsGetObjectDoes(t *testing.T) {
	e := newEnv(t)
	b := e.bucket("tables")
	const request = `<SelectRequest><Expression>SELECT MAX(_1) FROM S3Object</Expression><ExpressionType>SQL</ExpressionType>
		<InputSerialization><CSV/></InputSerialization><OutputSerialization><JSON/></OutputSerialization></SelectRequest>`
	const target = "/tables/k?select&select-type=2"
	e.succeeds("PUT", "/"+b+"?versioning", []byte("<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"))
	var made http.Header
	for _, mode := range sseModes {
		made, _ = e.succeeds("PUT", "/tables/k", append(bytes.Repeat([]byte("a\n"), 50_000), mode.name...), mode.write...)
		_, events := e.succeeds("POST", target, []byte(request), mode.read...)
		require.Contains(t, events, `{"_1":"`+mode.name+`"}`)
	}
	e.failsWith("400 InvalidRequest", "POST", target, request)

	e.succeeds("DELETE", "/tables/k", nil)
	e.failsWith("404 NoSuchKey", "POST", target, request)
	_, events := e.succeeds("POST", target+"&versionId="+made.Get("X-Amz-Version-Id"), []byte(request), customerKey(sseHeader, 1)...)
	require.Contains(t, events, `{"_1":"customer"}`)

	e.succeeds("PUT", "/tables/k", []byte("cold"), "X-Amz-Storage-Class", "GLACIER")
	e.failsWith("403 InvalidObjectState", "POST", target, request) // RS-1
}

// TestSelectNeverMixesObjects replaces the object between two reads of a select.
func TestSelectNeverMixesObjects(t *testing.T) {
	e := newEnv(t)
	b := e.bucket("tables")
	e.put(b, "k", bytes.Repeat([]byte("old\n"), 100_000))
	e.faults.set(func(f *faults) {
		f.get = func(store.Ref) error {
			e.faults.set(func(f *faults) { f.get = nil })
			e.put(b, "k", bytes.Repeat([]byte("new\n"), 100_000))
			return nil
		}
	})
	got, err := selected(t, e.alice(), selectCSV(b, "k", "SELECT MIN(_1), MAX(_1) FROM S3Object"))
	require.NoError(t, err)
	require.Equal(t, "old,old\n", got)
}

func TestSelectsWaitForMemory(t *testing.T) {
	e := newEnv(t)
	b := e.bucket("tables")
	e.put(b, "k", []byte("a\n"))
	require.NoError(t, e.gateway.selects.take(context.Background(), selectMemory-1))
	done := make(chan string)
	go func() {
		got, _ := selected(t, e.alice(), selectCSV(b, "k", "SELECT * FROM S3Object"))
		done <- got
	}()
	for e.gateway.selects.sem.TryAcquire(0) { // fails once somebody waits
		select {
		case <-done:
			t.Fatal("the select ran without memory")
		default:
			runtime.Gosched()
		}
	}
	e.gateway.selects.give(selectMemory - 1)
	require.Equal(t, "a\n", <-done)
}
