package csi

import (
	"context"
	"maps"
	"math/rand/v2"
	"net"
	"net/url"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// route chooses the addresses of a mount or a device: those of this node's zone if it has any, and
// otherwise all. The fallback is the admin API's host, at the port of its own address own. Unlike
// the addresses of pods, that of a Service lasts.
func (n *node) route(ctx context.Context, zones map[string][]string, own string) (nodes, fallback []string, err error) {
	nodes = slices.Clone(zones[n.Zone])
	if len(nodes) == 0 {
		nodes = slices.Concat(slices.Collect(maps.Values(zones))...)
	}
	if len(nodes) == 0 {
		nodes = []string{own}
	}
	rand.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	admin, err := url.Parse(n.api.URL())
	if err != nil {
		return nil, nil, err
	}
	_, port, _ := net.SplitHostPort(own)
	fallback = []string{net.JoinHostPort(admin.Hostname(), port)}
	for _, list := range [][]string{nodes, fallback} {
		for i, address := range list {
			host, port, _ := net.SplitHostPort(address)
			host, err = addressOnNode(ctx, host)
			if err != nil {
				return nil, nil, err
			}
			list[i] = net.JoinHostPort(host, port)
		}
	}
	return nodes, slices.DeleteFunc(fallback, func(a string) bool { return slices.Contains(nodes, a) }), nil
}

// addressOnNode resolves the name of a Kubernetes Service, which the node itself cannot.
func addressOnNode(ctx context.Context, host string) (string, error) {
	if !strings.Contains(host+".", ".svc.") {
		return host, nil
	}
	addresses, err := net.DefaultResolver.LookupHost(ctx, host)
	if err != nil {
		return "", status.Error(codes.Unavailable, err.Error())
	}
	return addresses[0], nil
}
