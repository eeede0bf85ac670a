package console

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/html"
)

// user is a client with cookies that runs no scripts.
type user struct {
	base string
	http *http.Client
	// shell, if set, runs the command line that an action shows, in place of submitting its form.
	shell func(t *testing.T, command string)
}

func newUser(base string) *user {
	jar, _ := cookiejar.New(nil)
	return &user{base: base, http: &http.Client{Jar: jar}}
}

type key struct{ id, secret string }

func signIn(t *testing.T, base string, k key) *user {
	t.Helper()
	u := newUser(base)
	p := u.post(t, "/login", url.Values{"key": {k.id}, "secret": {k.secret}})
	require.Contains(t, p.text(), "Sign out")
	return u
}

// page is a response, after redirects.
type page struct {
	*http.Response
	body string
	root *html.Node
}

func (u *user) do(t *testing.T, method, path string, body io.Reader, header ...string) *page {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, u.base+path, body)
	require.NoError(t, err)
	for pair := range slices.Chunk(header, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	resp, err := u.http.Do(r)
	require.NoError(t, err)
	defer resp.Body.Close()
	content, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	root := &html.Node{}
	if strings.HasPrefix(resp.Header.Get("Content-Type"), "text/html") {
		root, err = html.Parse(strings.NewReader(string(content)))
		require.NoError(t, err)
	}
	return &page{resp, string(content), root}
}

func (u *user) get(t *testing.T, path string) *page {
	t.Helper()
	return u.do(t, http.MethodGet, path, nil)
}

// see gets a page that must load whole.
func (u *user) see(t *testing.T, path string) *page {
	t.Helper()
	p := u.get(t, path)
	require.Equal(t, http.StatusOK, p.StatusCode, "%s: %s", path, p.text())
	return p
}

func (u *user) post(t *testing.T, path string, values url.Values, header ...string) *page {
	t.Helper()
	return u.do(t, http.MethodPost, path, strings.NewReader(values.Encode()), append(header, "Content-Type", "application/x-www-form-urlencoded")...)
}

func (u *user) put(t *testing.T, bucket, key, contentType, content string) {
	t.Helper()
	p := u.do(t, http.MethodPut, at("/buckets/"+bucket+"/upload", "key", key, "type", contentType), strings.NewReader(content))
	require.Equal(t, http.StatusOK, p.StatusCode, p.body)
}

// submit fills in an action's form with pairs of name and value, confirms it, and submits it.
func (u *user) submit(t *testing.T, path string, pairs ...string) *page {
	t.Helper()
	return u.post(t, path, u.see(t, path).values(pairs...))
}

// act is submit for an action that must succeed.
func (u *user) act(t *testing.T, path string, pairs ...string) {
	t.Helper()
	if u.shell != nil {
		u.shell(t, u.preview(t, path, pairs...).Command)
		return
	}
	p := u.submit(t, path, pairs...)
	require.Equal(t, http.StatusOK, p.StatusCode, "%s: %s", path, p.text())
	require.Nil(t, p.find("form", "data-action"), "%s is not finished", path)
}

func (u *user) preview(t *testing.T, path string, pairs ...string) (result struct{ Command, Notes, Problem string }) {
	t.Helper()
	separator := map[bool]string{true: "&", false: "?"}[strings.Contains(path, "?")]
	p := u.post(t, path+separator+"preview=on", u.see(t, path).values(pairs...))
	require.NoError(t, json.Unmarshal([]byte(p.body), &result), p.body)
	return result
}

// newKey submits an action that shows an access key.
func (u *user) newKey(t *testing.T, path string, pairs ...string) key {
	t.Helper()
	p := u.submit(t, path, pairs...)
	require.NotNil(t, p.find("div", "id", "key-id"), p.text())
	code := func(id string) string { return strings.TrimSuffix(textOf(p.find("div", "id", id)), " Copy") }
	return key{code("key-id"), code("key-secret")}
}

func at(path string, pairs ...string) string {
	query := url.Values{}
	for pair := range slices.Chunk(pairs, 2) {
		query.Add(pair[0], pair[1])
	}
	return path + "?" + query.Encode()
}

func attribute(n *html.Node, name string) (string, bool) {
	i := slices.IndexFunc(n.Attr, func(a html.Attribute) bool { return a.Key == name })
	if i < 0 {
		return "", false
	}
	return n.Attr[i].Val, true
}

// all returns the elements with a tag, and if given an attribute, and if given its value.
func all(root *html.Node, tag string, filter ...string) (found []*html.Node) {
	for n := range root.Descendants() {
		if n.Type != html.ElementNode || n.Data != tag {
			continue
		}
		if value, ok := attribute(n, append(filter, "")[0]); len(filter) == 0 || ok && (len(filter) == 1 || value == filter[1]) {
			found = append(found, n)
		}
	}
	return found
}

func (p *page) find(tag string, filter ...string) *html.Node {
	return append(all(p.root, tag, filter...), nil)[0]
}

func textOf(n *html.Node) string {
	var b strings.Builder
	for child := range n.Descendants() {
		if child.Type == html.TextNode {
			b.WriteString(child.Data + " ")
		}
	}
	return strings.Join(strings.Fields(b.String()), " ")
}

func (p *page) text() string { return textOf(p.root) }

// link returns where the first link with a text or label leads.
func (p *page) link(t *testing.T, text string) string {
	t.Helper()
	for _, a := range all(p.root, "a") {
		if label, _ := attribute(a, "aria-label"); label == text || textOf(a) == text {
			href, _ := attribute(a, "href")
			return href
		}
	}
	require.Failf(t, "no link", "%q in: %s", text, p.text())
	return ""
}

// values returns what a browser would send of the action's form, after the changes.
func (p *page) values(changes ...string) url.Values {
	values, form := url.Values{}, p.find("form", "data-action")
	if form == nil {
		return values
	}
	for n := range form.Descendants() {
		name, named := attribute(n, "name")
		value, _ := attribute(n, "value")
		kind, _ := attribute(n, "type")
		switch _, checked := attribute(n, "checked"); {
		case !named, kind == "checkbox" && !checked:
			continue
		case kind == "checkbox":
			value = "on"
		case name == "confirm":
			value = textOf(all(p.find("label", "for", "confirm"), "code")[0])
		case n.Data == "textarea" && n.FirstChild != nil:
			value = n.FirstChild.Data
		case n.Data == "select":
			value, _ = attribute(append(all(n, "option", "selected"), all(n, "option")...)[0], "value")
		}
		values.Set(name, value)
	}
	for pair := range slices.Chunk(changes, 2) {
		values.Set(pair[0], pair[1])
	}
	return values
}
