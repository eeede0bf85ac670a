package ec2

import (
	"slices"
	"strconv"
	"strings"

	"github.com/cairn-storage/cairn/blockapi/machine"
)

// filters are the filters of an action: each returns what its name stands for in an
// item.
type filters[T any] map[string]func(T) []string

// tagged is the filter that returns an item's tags, as [pairs] has them; "tag:KEY"
// looks at one of them.
const tagged = "tag:"

// Items are compared with so many values at most, for all filters together, as with EC2;
// none is longer than what it is compared with.
const (
	maxValues = 200
	maxValue  = 4 * machine.MaxTagValue // bytes
)

// read takes the filters of a request. The result tells whether an item passes all:
// for each, one of the item's values is one of those asked for.
func (f filters[T]) read(p *params) (keep func(T) bool) {
	var all []func(T) bool
	count := 0
	p.each("Filter", func(p *params) {
		name := p.need("Name")
		patterns := p.list("Value")
		if count += len(patterns); count > maxValues || slices.ContainsFunc(patterns, func(s string) bool { return len(s) > maxValue }) {
			p.fail("FilterLimitExceeded", "Filters can have at most %d values of %d bytes", maxValues, maxValue)
		}
		values, ok := f[name]
		if key, isTag := strings.CutPrefix(name, tagged); isTag && f[tagged] != nil {
			values = func(x T) (of []string) {
				for _, t := range f[tagged](x) {
					if v, ok := strings.CutPrefix(t, key+"\x00"); ok {
						of = append(of, v)
					}
				}
				return of
			}
		} else if !ok {
			p.fail("InvalidParameterValue", "The filter '%s' is invalid", name)
			return
		}
		all = append(all, func(x T) bool { return anyMatches(patterns, values(x)) })
	})
	return func(x T) bool {
		for _, pass := range all {
			if !pass(x) {
				return false
			}
		}
		return true
	}
}

func anyMatches(patterns, values []string) bool {
	for _, v := range values {
		for _, p := range patterns {
			if matches(p, v) {
				return true
			}
		}
	}
	return false
}

// matches compares a value with a pattern, in which "*" stands for any characters,
// "?" for one, and "\" takes the meaning from what follows it.
func matches(pattern, value string) bool {
	p, v := []rune(pattern), []rune(value)
	star, from := -1, 0 // the last "*", and where in v what follows it was tried last
	i, j := 0, 0
	for j < len(v) {
		switch {
		case i < len(p) && p[i] == '*':
			star, from = i, j
			i++
			continue
		case i < len(p) && p[i] == '?':
			i, j = i+1, j+1
			continue
		case i+1 < len(p) && p[i] == '\\' && p[i+1] == v[j]:
			i, j = i+2, j+1
			continue
		case i < len(p) && (p[i] != '\\' || i+1 == len(p)) && p[i] == v[j]:
			i, j = i+1, j+1
			continue
		case star < 0:
			return false
		}
		from++
		i, j = star+1, from
	}
	for i < len(p) && p[i] == '*' {
		i++
	}
	return i == len(p)
}

// each returns a value of each item of a set.
func each[T any](s set[T], value func(*T) string) (all []string) {
	for i := range s.Items {
		all = append(all, value(&s.Items[i]))
	}
	return all
}

func keys(s set[tag]) []string { return each(s, func(t *tag) string { return t.Key }) }
func pairs(s set[tag]) []string {
	return each(s, func(t *tag) string { return t.Key + "\x00" + t.Value })
}

func yesNo(b bool) string    { return strconv.FormatBool(b) }
func number(n uint32) string { return strconv.FormatUint(uint64(n), 10) }
