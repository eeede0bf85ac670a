package health

import (
	"fmt"
	"time"

	"github.com/cairn-storage/cairn/node/root"
)

// expiryWarning is less than the 30 days at which ACME clients renew.
const expiryWarning = 14 * 24 * time.Hour

// Certificate is one that a node uses.
type Certificate struct {
	Node    string
	Name    string // ca, node, s3, nbd or admin
	Expires time.Time
	Starts  time.Time // 1970 if the node does not report it
}

// Certificates returns those of the nodes that answered.
func (f *Facts) Certificates() (all []Certificate) {
	for _, n := range f.Nodes {
		expiry := f.ReportOf(n.Id).GetCertificateExpiry()
		start := f.ReportOf(n.Id).GetCertificateStart()
		for _, name := range sortedKeys(expiry) {
			all = append(all, Certificate{n.Name, name, time.Unix(expiry[name], 0).UTC(), time.Unix(start[name], 0).UTC()})
		}
	}
	return all
}

func okCertificates(*view) string { return "no certificate expires within 14 days" }

func findCertificates(v *view) (out []Condition) {
	seenCA := false
	for _, cert := range v.Certificates() {
		early := cert.Starts.After(v.Now)
		if !early && cert.Expires.Sub(v.Now) > expiryWarning || cert.Name == "ca" && seenCA {
			continue
		}
		c := Condition{Name: "certificate-expiring", Severity: Warning, Later: true, Affected: []string{cert.Node}}
		whose := fmt.Sprintf("the %s certificate of %s", cert.Name, cert.Node)
		verb := "expires"
		switch cert.Name {
		case "ca":
			seenCA = true
			whose = "the certificate of the cluster's CA"
			c.Next = "run `cairn ca rotate`"
		case "node":
			c.Next = "the node should have renewed it; its log says why it did not"
		default:
			c.Next = fmt.Sprintf("replace the files of %s_tls on that node, and run `systemctl reload cairn`", cert.Name)
		}
		if cert.Expires.Before(v.Now) {
			c.Name = "certificate-expired"
			c.Severity = Critical
			c.Later = false
			verb = "expired"
		}
		c.What = fmt.Sprintf("%s %s at %s", whose, verb, cert.Expires.Format(time.RFC3339))
		if early {
			c.Name = "certificate-not-yet-valid"
			c.Severity = Critical
			c.Later = false
			c.What = fmt.Sprintf("%s is not valid before %s", whose, cert.Starts.Format(time.RFC3339))
			c.Next = "check the clocks; if they are right, " + c.Next
		}
		out = append(out, c)
	}
	if waiting := root.AwaitingCA(v.Facts.Cluster, v.Nodes); len(v.Facts.Cluster.GetFormerCaCert()) > 0 && len(waiting) > 0 {
		out = append(out, Condition{
			Name: "ca-rotating", Severity: Info, Affected: waiting,
			What: "the former CA is still trusted, because its rotation waits for " + list(waiting),
			Next: "start the nodes that are down, or remove them with `cairn node remove`",
		})
	}
	return out
}
