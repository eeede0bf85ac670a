package config

import (
	"net"
	"os"
	"regexp"
	"slices"
	"strings"
)

// DefaultZone is the zone of a node that names none.
const DefaultZone = "default"

var notInLabel = regexp.MustCompile(`[^A-Za-z0-9_-]+`)

// hostName returns the first label of the host's name, as a valid node name.
func hostName() string {
	name, _ := os.Hostname()
	name, _, _ = strings.Cut(name, ".")
	name = notInLabel.ReplaceAllString(name, "-")
	if name == "" {
		return "node"
	}
	return name[:min(len(name), 63)]
}

// HostAddress returns the address at which other hosts most likely reach this one: that of the
// interface with the default route, else that of any interface, else loopback. It prefers IPv4.
func HostAddress() string {
	interfaces, _ := net.Interfaces()
	routed := defaultRoute()
	if i := slices.IndexFunc(interfaces, func(x net.Interface) bool { return x.Name == routed }); i > 0 {
		interfaces[0], interfaces[i] = interfaces[i], interfaces[0]
	}
	var found []net.IP
	for _, x := range interfaces {
		addrs, _ := x.Addrs()
		for _, a := range addrs {
			if ip, ok := a.(*net.IPNet); ok && x.Flags&net.FlagUp != 0 && ip.IP.IsGlobalUnicast() {
				found = append(found, ip.IP)
			}
		}
	}
	if len(found) == 0 {
		return "127.0.0.1"
	}
	return found[max(slices.IndexFunc(found, func(ip net.IP) bool { return ip.To4() != nil }), 0)].String()
}

// defaultRoute returns the interface of the IPv4 default route, or "".
func defaultRoute() string {
	table, _ := os.ReadFile("/proc/net/route")
	for line := range strings.Lines(string(table)) {
		if f := strings.Fields(line); len(f) > 7 && f[1] == "00000000" && f[7] == "00000000" {
			return f[0]
		}
	}
	return ""
}

// completeAddresses accepts a port alone for a listener, and fills in what advertise lacks.
func (c *Config) completeAddresses() {
	for _, addr := range []*string{&c.Listen, &c.S3, &c.NBD, &c.Files, &c.NFS} {
		if isPort(*addr) {
			*addr = ":" + *addr
		}
	}
	if isPort(c.Admin) {
		c.Admin = "127.0.0.1:" + c.Admin
	}
	host, port, err := net.SplitHostPort(c.Listen)
	_, _, incomplete := net.SplitHostPort(c.Advertise)
	switch {
	case err != nil:
	case c.Advertise == "" && isWildcard(host):
		c.Advertise = net.JoinHostPort(HostAddress(), port)
	case c.Advertise == "":
		c.Advertise = c.Listen
	case incomplete != nil && !isPort(c.Advertise) && (!strings.Contains(c.Advertise, ":") || net.ParseIP(c.Advertise) != nil):
		c.Advertise = net.JoinHostPort(c.Advertise, port)
	}
}

func isPort(s string) bool { return s != "" && strings.Trim(s, "0123456789") == "" }

func isWildcard(host string) bool { return host == "" || host == "0.0.0.0" || host == "::" }
