package targets

import (
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

const (
	maxURL = 2048
	maxCA  = 32 << 10
)

// validName is what SQS allows for a queue, so that it can end an ARN.
var validName = regexp.MustCompile(`^[A-Za-z0-9_.-]{1,80}$`)

// Spec is all that is said of a target when it is added.
type Spec struct {
	Name    string            `json:"name"`
	Kind    Kind              `json:"kind"`
	URL     string            `json:"url" audit:"-"`
	Secrets map[string]string `json:"secrets,omitempty" audit:"-"`
	CA      string            `json:"ca,omitempty"` // PEM: the authorities to trust instead of the system's
}

// check returns the URL of a spec that is right. No error repeats a part of the URL or a secret.
func (s *Spec) check() (*url.URL, error) {
	f, ok := forms[s.Kind]
	if !ok {
		return nil, fmt.Errorf("the kind %.20q is not one of %v", s.Kind, slices.Sorted(maps.Keys(forms)))
	}
	if !validName.MatchString(s.Name) || strings.Trim(s.Name, ".") == "" {
		return nil, errors.New("a name must have 1 to 80 letters, digits and _.-")
	}
	u, err := f.parse(s.URL)
	if err != nil {
		return nil, fmt.Errorf("%w; for %s it is %s", err, s.Kind, f.example)
	}
	switch {
	case s.CA == "":
	case u.Scheme != f.tls.name:
		return nil, fmt.Errorf("CA certificates require TLS: use %s://", f.tls.name)
	case len(s.CA) > maxCA || !x509.NewCertPool().AppendCertsFromPEM([]byte(s.CA)):
		return nil, errors.New("the CA certificates must be in PEM format and at most 32 KiB")
	}
	return u, f.checkSecrets(s.Secrets)
}

func (f *form) parse(raw string) (*url.URL, error) {
	u, err := url.Parse(raw)
	switch {
	case err != nil || len(raw) > maxURL || u.Hostname() == "" || u.Fragment != "":
		return nil, errors.New("the URL is malformed")
	case u.Scheme != f.plain.name && u.Scheme != f.tls.name:
		return nil, errors.New("the URL has the wrong scheme")
	case u.User != nil:
		return nil, errors.New("pass the user and password as secrets, not in the URL")
	case f.opaque:
		return u, nil
	case !matches(f.path, u.Path):
		return nil, errors.New("the URL's path is wrong")
	}
	query, err := url.ParseQuery(u.RawQuery)
	if err != nil {
		return nil, errors.New("the URL's query is malformed")
	}
	for _, name := range slices.Sorted(maps.Keys(f.options)) {
		if len(query[name]) > 1 || !matches(f.options[name], query.Get(name)) {
			return nil, fmt.Errorf("the URL's option %s is missing or wrong", name)
		}
		query.Del(name)
	}
	if len(query) > 0 {
		return nil, errors.New("the URL has an unknown option")
	}
	return u, nil
}

func matches(pattern, s string) bool {
	return regexp.MustCompile(`^(?:` + pattern + `)$`).MatchString(s)
}

func (f *form) checkSecrets(secrets map[string]string) error {
	for name, value := range secrets {
		if !slices.Contains(f.secrets, name) {
			return fmt.Errorf("this kind of target accepts only the secrets %s", strings.Join(f.secrets, ", "))
		}
		if value == "" || strings.ContainsFunc(value, unicode.IsControl) {
			return fmt.Errorf("the secret %s is empty or has control characters", name)
		}
	}
	if (secrets[AccessKey] == "") != (secrets[SecretKey] == "") || secrets[SessionToken] != "" && secrets[AccessKey] == "" {
		return errors.New("access_key and secret_key must be given together, and session_token requires both")
	}
	if secrets[Token] != "" && secrets[User]+secrets[Password] != "" {
		return errors.New("give a token, or user and password, but not both")
	}
	return nil
}

// shown returns what anybody may see of a URL.
func (f *form) shown(u *url.URL) string {
	if !f.opaque {
		return u.String()
	}
	if len(u.Path) > 1 || u.RawQuery != "" {
		return u.Scheme + "://" + u.Host + "/…"
	}
	return u.Scheme + "://" + u.Host
}
