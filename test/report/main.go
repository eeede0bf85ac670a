// Report shortens the output of `go test -v`, or of a test binary, for test/run.sh:
//
//	go test -v ./... | report -total PACKAGES -skips FILE
//
// It prints a numbered line for each package with its slow tests, and the logs of tests that failed or did not end.
// It appends each skipped test to FILE, with the reason. Its exit status says nothing about the tests.
package main

import (
	"bufio"
	"flag"
	"fmt"
	"io"
	"log"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"
)

func main() {
	total := flag.Int("total", 1, "the number of packages")
	path := flag.String("skips", os.DevNull, "the file to which skipped tests are appended")
	flag.Parse()
	skips, err := os.OpenFile(*path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		log.Fatal(err)
	}
	if err := report(os.Stdin, os.Stdout, skips, *total); err != nil {
		log.Fatal(err)
	}
}

var (
	testBegins  = regexp.MustCompile(`^=== (?:RUN|PAUSE|CONT|NAME) *(\S*)`)
	testEnds    = regexp.MustCompile(`^ *--- (PASS|SKIP|FAIL): (\S+) \((\d+)`)
	packageEnds = regexp.MustCompile(`^(ok  |FAIL|\?   )\t(?:github.com/cairn-storage/cairn/)?(\S+)\s*(.*)`)
	message     = regexp.MustCompile(`^    \S+\.go:\d+: (.*)`)
)

func report(in io.Reader, out, skips io.Writer, total int) error {
	p := newPackageLog()
	done := 0
	lastProgress := time.Now()
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, 1<<30)
	for lines.Scan() {
		end := packageEnds.FindStringSubmatch(lines.Text())
		if end == nil {
			p.add(lines.Text())
			if p.ended > 0 && total == 1 && time.Since(lastProgress) > time.Minute {
				fmt.Fprintf(out, "%d tests have ended\n", p.ended)
				lastProgress = time.Now()
			}
			continue
		}
		result := end[1]
		name := end[2]
		detail := end[3]
		if result == "FAIL" {
			p.print(out)
		}
		for _, skip := range p.skipped {
			fmt.Fprintln(skips, name, skip)
		}
		if len(p.slow) > 0 && !strings.HasPrefix(detail, "Test") { // an end-to-end test has its time there
			detail += "; slow: " + strings.Join(p.slow, ", ")
		}
		done++
		fmt.Fprintf(out, "%s %d/%d %s %s\n", result, done, total, name, detail)
		p = newPackageLog()
	}
	p.print(out)
	return lines.Err()
}

// packageLog is the output of one test binary, without that of the tests that passed.
type packageLog struct {
	logs        map[string][]string // by top-level test; "" has panics, data races and other direct output
	lastMessage map[string]string   // by test
	current     string              // the test that logs
	direct      bool                // the lines are direct output
	skipped     []string
	slow        []string // top-level tests that took 10 s or more, with their times
	ended       int
}

func newPackageLog() *packageLog {
	return &packageLog{logs: map[string][]string{}, lastMessage: map[string]string{}}
}

func (p *packageLog) add(line string) {
	if m := testBegins.FindStringSubmatch(line); m != nil {
		p.current = m[1]
		p.direct = false
		return
	}
	// Go prints the results of subtests right after that of their top-level test. An indented
	// result at any other place is quoted from a child process.
	if m := testEnds.FindStringSubmatch(line); m != nil && (line[0] != ' ' || p.current == "") {
		p.end(m[2], m[1], line)
		if line[0] != ' ' && len(m[3]) > 1 {
			p.slow = append(p.slow, m[2]+" "+m[3]+" s")
		}
		return
	}
	// A script prints its transcript after the reason for a skip.
	if m := message.FindStringSubmatch(line); m != nil && !strings.Contains(line, " testscript.go:") {
		p.lastMessage[p.current] = m[1]
		p.direct = false
	} else if !strings.HasPrefix(line, "    ") {
		p.direct = true
	}
	owner, _, _ := strings.Cut(p.current, "/")
	if p.direct {
		owner = ""
	}
	p.logs[owner] = append(p.logs[owner], line)
}

func (p *packageLog) end(test, result, line string) {
	p.current = ""
	top, _, isSubtest := strings.Cut(test, "/")
	if result == "SKIP" {
		p.skipped = append(p.skipped, test+": "+p.lastMessage[test])
	}
	if !isSubtest {
		p.ended++
	}
	if result == "FAIL" {
		p.logs[top] = slices.Insert(p.logs[top], 0, line)
	} else if !isSubtest {
		delete(p.logs, top)
	}
}

func (p *packageLog) print(out io.Writer) {
	for _, test := range slices.Sorted(maps.Keys(p.logs)) {
		fmt.Fprintln(out, strings.Join(p.logs[test], "\n"))
	}
}
