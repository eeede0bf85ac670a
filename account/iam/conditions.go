package iam

import (
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/internal/forwarded"
)

// Origin is when and from where a request came.
type Origin struct {
	Time      time.Time
	Address   string // of the client, without its port; see package forwarded
	Secure    bool   // over TLS, or without leaving the cluster
	Region    string
	UserAgent string
	Referer   string
	Via       string // the principal of the service that asks in the caller's name
}

// OriginOf returns that of an HTTP request.
func OriginOf(r *http.Request, region string, now time.Time) *Origin {
	host, _, _ := net.SplitHostPort(r.RemoteAddr)
	return &Origin{Time: now, Address: host, Secure: forwarded.Secure(r), Region: region, UserAgent: r.UserAgent(), Referer: r.Referer()}
}

// Keys are condition keys, in lower case, with their values.
type Keys map[string][]string

// Values implements policy.Context.
func (k Keys) Values(key string) []string { return k[key] }

// Set gives a key its values, unless the one value is empty. It returns k.
func (k Keys) Set(key string, values ...string) Keys {
	if len(values) != 1 || values[0] != "" {
		k[strings.ToLower(key)] = values
	}
	return k
}

// ResourceTags adds a resource's tags as aws:ResourceTag, and under the same key of
// the services named. It returns k.
func (k Keys) ResourceTags(tags map[string]string, services ...string) Keys {
	for _, service := range append([]string{"aws"}, services...) {
		k.addTags(service+":resourcetag/", tags)
	}
	return k
}

// RequestTags adds the tags that a request sets as aws:RequestTag and aws:TagKeys. It returns k.
func (k Keys) RequestTags(tags map[string]string) Keys {
	for name := range tags {
		k["aws:tagkeys"] = append(k["aws:tagkeys"], name)
	}
	k.addTags("aws:requesttag/", tags)
	return k
}

// addTags gives tags that differ in case alone one key, so that neither hides the other.
func (k Keys) addTags(prefix string, tags map[string]string) {
	for name, value := range tags {
		key := prefix + strings.ToLower(name)
		k[key] = append(k[key], value)
	}
}

// Keys returns all condition keys of a request: the service's, then the global ones, then those
// of the session's provider.
// Source: https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_condition-keys.html
func (i *Identity) Keys(r *Request) policy.Context { return &asked{i, r} }

type asked struct {
	who *Identity
	*Request
}

func (a *asked) Values(key string) []string {
	if a.Keys != nil {
		if values := a.Keys.Values(key); len(values) > 0 {
			return values
		}
	}
	if get := globalKeys[key]; get != nil {
		if v := get(a); v != "" {
			return []string{v}
		}
		return nil
	}
	if name, ok := strings.CutPrefix(key, "aws:principaltag/"); ok && a.who != nil && a.who.Principal != nil {
		for k, v := range a.who.Principal.Tags {
			if strings.EqualFold(k, name) {
				return []string{v}
			}
		}
	}
	if a.who != nil && a.who.Session != nil && !strings.HasPrefix(key, "aws:") {
		return a.who.Session.Keys[key]
	}
	return nil
}

// GlobalKey reports whether a key, in lower case, is one that policies of every service may test.
func GlobalKey(key string) bool { return policy.GlobalKey(key) }

// globalKeys have one value; "" is none.
var globalKeys = map[string]func(*asked) string{
	"aws:currenttime":     ofOrigin(func(o *Origin) string { return o.Time.UTC().Format(time.RFC3339) }),
	"aws:epochtime":       ofOrigin(func(o *Origin) string { return strconv.FormatInt(o.Time.Unix(), 10) }),
	"aws:requestedregion": ofOrigin(func(o *Origin) string { return o.Region }),
	"aws:sourceip":        ofOrigin(func(o *Origin) string { return o.Address }),
	"aws:securetransport": ofOrigin(func(o *Origin) string { return strconv.FormatBool(o.Secure) }),
	"aws:useragent":       ofOrigin(func(o *Origin) string { return o.UserAgent }),
	"aws:referer":         ofOrigin(func(o *Origin) string { return o.Referer }),
	"aws:calledvia":       ofOrigin(func(o *Origin) string { return o.Via }),
	"aws:calledviafirst":  ofOrigin(func(o *Origin) string { return o.Via }),
	"aws:calledvialast":   ofOrigin(func(o *Origin) string { return o.Via }),
	"aws:viaawsservice":   ofCaller(func(a *asked) string { return strconv.FormatBool(a.Origin != nil && a.Origin.Via != "") }),

	"aws:viaawsmcpservice": ofCaller(func(*asked) string { return "false" }),

	"aws:resourceaccount":  (*asked).resourceAccount,
	"aws:userid":           func(a *asked) string { return a.who.UserID() },
	"aws:principalaccount": (*asked).principalAccount,
	"aws:principaltype":    (*asked).principalType,
	"aws:principalarn":     ofCaller((*asked).principalARN),
	"aws:username":         ofCaller((*asked).userName),

	"aws:principalisawsservice":     ofCaller(func(a *asked) string { return strconv.FormatBool(a.who.Service != nil) }),
	"aws:principalservicename":      ofService(func(s *ServiceCall) string { return s.Principal }),
	"aws:principalservicenameslist": ofService(func(s *ServiceCall) string { return s.Principal }),
	"aws:sourcearn":                 ofService(func(s *ServiceCall) string { return s.SourceARN }),
	"aws:sourceaccount":             ofService(func(s *ServiceCall) string { return AccountID(s.SourceOwner) }),

	"aws:tokenissuetime":         ofSession(func(s *Session) string { return s.Issued.UTC().Format(time.RFC3339Nano) }),
	"aws:sourceidentity":         ofSession(func(s *Session) string { return s.SourceIdentity }),
	"aws:federatedprovider":      ofSession(func(s *Session) string { return s.Provider }),
	"aws:multifactorauthpresent": ofSession(func(s *Session) string { return strconv.FormatBool(!s.MFA.IsZero()) }),
	"aws:multifactorauthage":     ofCaller((*asked).mfaAge),
}

func ofOrigin(get func(*Origin) string) func(*asked) string {
	return func(a *asked) string {
		if a.Origin == nil {
			return ""
		}
		return get(a.Origin)
	}
}

func ofCaller(get func(*asked) string) func(*asked) string {
	return func(a *asked) string {
		if a.who == nil {
			return ""
		}
		return get(a)
	}
}

func ofService(get func(*ServiceCall) string) func(*asked) string {
	return ofCaller(func(a *asked) string {
		if a.who.Service == nil {
			return ""
		}
		return get(a.who.Service)
	})
}

func ofSession(get func(*Session) string) func(*asked) string {
	return ofCaller(func(a *asked) string {
		if a.who.Session == nil {
			return ""
		}
		return get(a.who.Session)
	})
}

func (a *asked) resourceAccount() string {
	switch {
	case a.Owner != "":
		return AccountID(a.Owner)
	case a.who != nil:
		return a.who.AccountID()
	}
	return ""
}

func (a *asked) principalAccount() string {
	if a.who == nil {
		return "anonymous"
	}
	return a.who.AccountID()
}

func (a *asked) principalType() string {
	switch {
	case a.who == nil:
		return "Anonymous"
	case a.who.Service != nil:
		return ""
	case a.who.Principal == nil:
		return "Account"
	}
	return string(a.who.Principal.Type)
}

// principalARN is the role's for all its sessions.
func (a *asked) principalARN() string {
	switch p := a.who.Principal; {
	case a.who.Service != nil:
		return ""
	case p != nil && p.Type == TypeAssumedRole:
		return p.IssuerARN
	}
	return a.who.ARN()
}

// userName of an account's root, which has none at AWS, is the account's name.
func (a *asked) userName() string {
	switch p := a.who.Principal; {
	case p == nil && a.who.Service == nil:
		return a.who.DisplayName
	case p != nil && p.Type == TypeUser:
		return p.Issuer.Name
	}
	return ""
}

// mfaAge is in seconds.
func (a *asked) mfaAge() string {
	if a.who.Session == nil || a.who.Session.MFA.IsZero() || a.Origin == nil {
		return ""
	}
	return strconv.Itoa(max(int(a.Origin.Time.Sub(a.who.Session.MFA).Seconds()), 0))
}
