package efs

import (
	"slices"
	"strconv"
)

// maxPage is how much is listed at a time, unless less is asked for.
const maxPage = 100

// page returns the part of a list, in the order of its keys, that is behind the token of an
// earlier page, and the token of the next one; none at the end. most and token are the names of
// the parameters.
func page[T any](q *request, most, token string, all []T, key func(T) string) (part []T, next string, err error) {
	n := maxPage
	if s := q.Query.Get(most); s != "" {
		if n, err = strconv.Atoi(s); err != nil || n < 1 {
			return nil, "", bad("%s must be a positive number, not %.40q.", most, s)
		}
		n = min(n, maxPage)
	}
	if after := q.Query.Get(token); after != "" {
		all = filter(all, func(x T) bool { return key(x) > after })
	}
	if len(all) <= n {
		return all, "", nil
	}
	return all[:n], key(all[n-1]), nil
}

func filter[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(x T) bool { return !keep(x) })
}
