package policy

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"math"
	"net/netip"
	"strconv"
	"strings"
	"time"
)

// compiler makes a value of its text; variables says whether the policy's version has them.
type compiler func(text string, variables bool) (value, error)

var operators = map[string]struct {
	compile compiler
	negated bool
}{
	"StringEquals":              {compile: stringEquals},
	"StringNotEquals":           {compile: stringEquals, negated: true},
	"StringEqualsIgnoreCase":    {compile: stringFold},
	"StringNotEqualsIgnoreCase": {compile: stringFold, negated: true},
	"StringLike":                {compile: stringLike},
	"StringNotLike":             {compile: stringLike, negated: true},

	"NumericEquals":            {compile: ordered(number, equal)},
	"NumericNotEquals":         {compile: ordered(number, equal), negated: true},
	"NumericLessThan":          {compile: ordered(number, less)},
	"NumericLessThanEquals":    {compile: ordered(number, less|equal)},
	"NumericGreaterThan":       {compile: ordered(number, greater)},
	"NumericGreaterThanEquals": {compile: ordered(number, greater|equal)},

	"DateEquals":            {compile: ordered(date, equal)},
	"DateNotEquals":         {compile: ordered(date, equal), negated: true},
	"DateLessThan":          {compile: ordered(date, less)},
	"DateLessThanEquals":    {compile: ordered(date, less|equal)},
	"DateGreaterThan":       {compile: ordered(date, greater)},
	"DateGreaterThanEquals": {compile: ordered(date, greater|equal)},

	"Bool":         {compile: ordered(boolean, equal)},
	"Null":         {compile: ordered(boolean, equal)},
	"BinaryEquals": {compile: ordered(binary, equal)},

	"IpAddress":    {compile: network},
	"NotIpAddress": {compile: network, negated: true},

	// As at AWS, ArnEquals and ArnLike are the same.
	"ArnEquals":    {compile: arnLike},
	"ArnLike":      {compile: arnLike},
	"ArnNotEquals": {compile: arnLike, negated: true},
	"ArnNotLike":   {compile: arnLike, negated: true},
}

func stringEquals(text string, variables bool) (value, error) {
	p, err := compile(text, syntax{variables: variables})
	return p.value(func(e *evaluation, got string) bool { return e.match(p, got) }), err
}

func stringFold(text string, variables bool) (value, error) {
	p, err := compile(text, syntax{variables: variables})
	return p.value(func(e *evaluation, got string) bool { return e.equalFold(p, got) }), err
}

func stringLike(text string, variables bool) (value, error) {
	p, err := compile(text, syntax{wildcards: true, variables: variables})
	return p.value(func(e *evaluation, got string) bool { return e.match(p, got) }), err
}

func arnLike(text string, variables bool) (value, error) {
	p, err := compile(text, syntax{wildcards: true, variables: variables})
	parts := p.splitARN()
	return p.value(func(e *evaluation, got string) bool { return e.matchARN(parts, got) }), err
}

func (p pattern) value(matches func(*evaluation, string) bool) value {
	return value{matches: matches, narrow: p.fixed(), keys: p.keys()}
}

// relation is a set of results of a comparison.
type relation uint8

const (
	less relation = 1 << iota
	equal
	greater
)

// ordered compares values of a type. A value of the request that is not of the type
// matches nothing.
func ordered[T cmp.Ordered](parse func(string) (T, error), holds relation) compiler {
	return func(text string, _ bool) (value, error) {
		want, err := parse(text)
		return value{matches: func(_ *evaluation, s string) bool {
			got, err := parse(s)
			return err == nil && holds&(less<<(cmp.Compare(got, want)+1)) != 0
		}}, err
	}
}

func number(s string) (float64, error) {
	n, err := strconv.ParseFloat(s, 64)
	if err != nil || math.IsNaN(n) || math.IsInf(n, 0) {
		return 0, fmt.Errorf("%.80q is not a number", s)
	}
	return n, nil
}

// date reads a time of the W3C's profile of ISO 8601, or seconds since 1970, as seconds.
func date(s string) (float64, error) {
	if seconds, err := strconv.ParseInt(s, 10, 64); err == nil {
		return float64(seconds), nil
	}
	for _, layout := range [...]string{time.RFC3339, "2006-01-02T15:04Z07:00", time.DateOnly, "2006-01"} {
		if t, err := time.Parse(layout, s); err == nil {
			return float64(t.UnixMilli()) / 1000, nil
		}
	}
	return 0, fmt.Errorf("%.80q is not a date such as 2030-01-31T12:00:00Z", s)
}

func boolean(s string) (string, error) {
	if lower := strings.ToLower(s); lower == "true" || lower == "false" {
		return lower, nil
	}
	return "", fmt.Errorf("%.80q is neither true nor false", s)
}

func binary(s string) (string, error) {
	b, err := base64.StdEncoding.DecodeString(s)
	if err != nil {
		return "", fmt.Errorf("%.80q is not in base64", s)
	}
	return string(b), nil
}

func network(text string, _ bool) (value, error) {
	prefix, err := netip.ParsePrefix(text)
	if addr, aerr := netip.ParseAddr(text); aerr == nil {
		prefix, err = addr.Prefix(addr.BitLen())
	}
	if err != nil {
		return value{}, fmt.Errorf("%.80q is not an address or network such as 192.0.2.0/24", text)
	}
	if prefix.Addr().Is4In6() && prefix.Bits() >= 96 { // requests from IPv4 clients are compared as IPv4
		prefix = netip.PrefixFrom(prefix.Addr().Unmap(), prefix.Bits()-96)
	}
	return value{
		narrow: prefix.Bits() >= prefix.Addr().BitLen()/4, // a /8 of IPv4, a /32 of IPv6
		matches: func(_ *evaluation, s string) bool {
			got, err := netip.ParseAddr(s)
			return err == nil && prefix.Contains(got.Unmap().WithZone(""))
		},
	}, nil
}
