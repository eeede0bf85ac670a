package main

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/klauspost/compress/gzip"
)

// consoleAccess is where a system's console is, and a key for it.
type consoleAccess struct{ url, key, secret string }

// browser has signed in to a console.
type browser struct {
	base string
	http http.Client
}

func signIn(s *system) (*browser, error) {
	return prepare(s, "console", func() (*browser, error) {
		jar, _ := cookiejar.New(nil) // never fails
		b := &browser{s.console.url, http.Client{Jar: jar}}
		resp, err := b.http.PostForm(b.base+"/login", url.Values{"key": {s.console.key}, "secret": {s.console.secret}})
		if err != nil {
			return nil, err
		}
		return b, resp.Body.Close()
	})
}

// get returns a page, which must contain want, and the bytes of its body on the wire.
func (b *browser) get(ctx context.Context, path, want string) (page string, transferred int, err error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, b.base+path, nil)
	if err != nil {
		return "", 0, err
	}
	r.Header.Set("Accept-Encoding", "gzip")
	resp, err := b.http.Do(r)
	if err != nil {
		return "", 0, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	transferred = len(body)
	if err == nil && resp.Header.Get("Content-Encoding") == "gzip" {
		var plain io.Reader
		plain, err = gzip.NewReader(strings.NewReader(string(body)))
		if err == nil {
			body, err = io.ReadAll(plain)
		}
	}
	if err == nil && (resp.StatusCode != http.StatusOK || !strings.Contains(string(body), want)) {
		err = fmt.Errorf("%s: %s, without %q", path, resp.Status, want)
	}
	return string(body), transferred, err
}

var (
	assetLink    = regexp.MustCompile(`"(/assets/\w+/)([\w.]+)"`)
	moduleImport = regexp.MustCompile(`from "\./([\w.]+)"`)
)

// firstVisit returns the KB of the overview with all that it loads.
func (b *browser) firstVisit(ctx context.Context) (float64, error) {
	page, total, err := b.get(ctx, "/", "Nodes up")
	var folder string
	var names []string
	for _, m := range assetLink.FindAllStringSubmatch(page, -1) {
		folder, names = m[1], append(names, m[2])
	}
	for loaded := map[string]bool{}; len(names) > 0 && err == nil; names = names[1:] {
		if !loaded[names[0]] {
			var n int
			page, n, err = b.get(ctx, folder+names[0], "")
			loaded[names[0]], total = true, total+n
			for _, m := range moduleImport.FindAllStringSubmatch(page, -1) {
				names = append(names, m[1])
			}
		}
	}
	return float64(total) / 1000, err
}

// visits returns the mean milliseconds for a page, and the KB of a first visit.
func visits(ctx context.Context, s *system, path func() string, want string) ([]float64, error) {
	const n = 10
	b, err := signIn(s)
	began := time.Now()
	for i := 0; i < n && err == nil; i++ {
		_, _, err = b.get(ctx, path(), want)
	}
	if err != nil {
		return nil, err
	}
	ms := time.Since(began).Seconds() * 1000 / n
	kb, err := b.firstVisit(ctx)
	return []float64{ms, kb}, err
}

// browse opens full pages at random places of the bucket.
func browse(ctx context.Context, s *system) ([]float64, error) {
	return visits(ctx, s, func() string { return fmt.Sprintf("/buckets/%s?search=%03x", bucket, rand.IntN(1<<12)) }, "Next page")
}

func overview(ctx context.Context, s *system) ([]float64, error) {
	return visits(ctx, s, func() string { return "/" }, "1,000 of 1,000")
}
