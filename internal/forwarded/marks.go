package forwarded

import (
	"net/http"
	"slices"
	"strings"
)

// marks are the headers by which proxies say that they passed a request on, besides X-Forwarded*.
var marks = []string{
	"Forwarded", "Forwarded-For", "Via", "X-Real-Ip", "X-Client-Ip", "Client-Ip", "True-Client-Ip", "X-Cluster-Client-Ip",
	"X-Original-Forwarded-For", "X-Originating-Ip", "X-Remote-Ip", "X-Remote-Addr", "Cf-Connecting-Ip", "Fastly-Client-Ip",
	"X-Envoy-External-Address", "X-Envoy-Internal", "X-Scheme", "X-Url-Scheme", "Front-End-Https", "Cdn-Loop",
}

// marked reports whether a request has a header that proxies add, even an empty one.
func marked(h http.Header) bool {
	for name := range h {
		if strings.HasPrefix(name, "X-Forwarded") || slices.Contains(marks, name) {
			return true
		}
	}
	return false
}

// route returns the addresses and schemes of a request's hops, the client's first. They come from
// one family of headers: a proxy passes on those that it does not set, so the client may have
// written the others.
func route(h http.Header) (hops, schemes []string) {
	hops = items(h, "X-Forwarded-For")
	schemes = items(h, "X-Forwarded-Proto")
	if len(hops) > 0 {
		return hops, schemes
	}
	if elements := items(h, "Forwarded"); len(elements) > 0 && len(h["X-Real-Ip"]) == 0 {
		for _, element := range elements {
			hops = append(hops, parameter(element, "for"))
			if scheme := parameter(element, "proto"); scheme != "" {
				schemes = append(schemes, scheme)
			}
		}
		return hops, schemes
	}
	return items(h, "X-Real-Ip"), schemes
}

// parameter returns a value of an element of Forwarded (RFC 7239), or "". Quotes protect no
// separator here, so a quote that the client left open cannot hide what the proxy appended.
func parameter(element, name string) string {
	for pair := range strings.SplitSeq(element, ";") {
		key, value, _ := strings.Cut(strings.TrimSpace(pair), "=")
		if strings.EqualFold(key, name) {
			return strings.Trim(value, `"`)
		}
	}
	return ""
}

// items returns the comma-separated values of all headers with a name.
func items(h http.Header, name string) (all []string) {
	for _, line := range h[name] {
		for item := range strings.SplitSeq(line, ",") {
			item = strings.TrimSpace(item)
			if item != "" {
				all = append(all, item)
			}
		}
	}
	return all
}
