package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestReportKeepsFailuresAndListsSkips(t *testing.T) {
	const verbose = `=== RUN   TestA
=== RUN   TestA/mount
    a_test.go:1: needs root
--- PASS: TestA (0.00s)
    --- SKIP: TestA/mount (0.00s)
PASS
ok  	a	0.1s
=== RUN   TestBad
    b_test.go:1: wrong
        --- PASS: TestBad (0.00s)
=== CONT  TestGood
    b_test.go:2: noise
WARNING: DATA RACE
      b.go:3
--- PASS: TestGood (0.00s)
--- FAIL: TestBad (0.00s)
FAIL	b	0.2s
=== RUN   TestKilled
    c_test.go:1: last words
`
	var out, skips strings.Builder
	require.NoError(t, report(strings.NewReader(verbose), &out, &skips, 3))
	require.Equal(t, "a TestA/mount: needs root\n", skips.String())
	require.Equal(t, `ok   1/3 a 0.1s
WARNING: DATA RACE
      b.go:3
--- FAIL: TestBad (0.00s)
    b_test.go:1: wrong
        --- PASS: TestBad (0.00s)
FAIL 2/3 b 0.2s
    c_test.go:1: last words
`, out.String())
}

func TestReportNamesSlowTests(t *testing.T) {
	const verbose = `--- PASS: TestQuick (9.99s)
--- PASS: TestSlow (12.50s)
    --- PASS: TestSlow/part (11.00s)
ok  	a	22.5s
`
	var out strings.Builder
	require.NoError(t, report(strings.NewReader(verbose), &out, &out, 1))
	require.Equal(t, "ok   1/1 a 22.5s; slow: TestSlow 12 s\n", out.String())
}
