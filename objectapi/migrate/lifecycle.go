package migrate

import (
	"fmt"
	"slices"

	"github.com/cairn-storage/cairn/objectapi/lifecycle"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// lifecycleActions are the elements of a rule that do something.
var lifecycleActions = []string{"Expiration", "Transition", "NoncurrentVersionExpiration", "NoncurrentVersionTransition", "AbortIncompleteMultipartUpload"}

// translateLifecycle removes MinIO's extensions from a configuration. No rule deletes anything
// earlier than it does in the source. The result is nil if no rule is left.
func translateLifecycle(doc []byte, fromMinIO bool, note func(string)) ([]byte, error) {
	root, err := s3xml.Parse(doc)
	if err != nil {
		return nil, err
	}
	var kept []*s3xml.Node
	for i, rule := range root.Children {
		if rule.Name != "Rule" {
			continue
		}
		if rule.Trimmed("ID") == "" { // the cluster would make one up each time
			drop(rule, "ID")
			rule.Children = append(rule.Children, &s3xml.Node{Name: "ID", Text: fmt.Sprint("migrated-", i+1)})
		}
		noteRule := func(problem string) { note(fmt.Sprintf("lifecycle rule %q: %s", rule.Trimmed("ID"), problem)) }
		var differences []string
		translateRule(rule, fromMinIO, func(problem string) { differences = append(differences, problem) })
		if slices.ContainsFunc(rule.Children, func(n *s3xml.Node) bool { return slices.Contains(lifecycleActions, n.Name) }) {
			if _, err := lifecycle.Setting.Parse(document(lifecycle.Root, rule)); err != nil {
				noteRule("it is not copied: " + err.Error())
				continue
			}
			kept = append(kept, rule)
		}
		for _, problem := range differences {
			noteRule(problem)
		}
	}
	return document(lifecycle.Root, kept...), nil
}

func translateRule(rule *s3xml.Node, fromMinIO bool, note func(string)) {
	if drop(rule, "DelMarkerExpiration") != nil {
		note("DelMarkerExpiration is not copied; use NoncurrentVersionExpiration")
	}
	for _, name := range []string{"Transition", "NoncurrentVersionTransition"} {
		if tier := rule.Child(name).Trimmed("StorageClass"); fromMinIO && drop(rule, name) != nil && tier != "" {
			note(fmt.Sprintf("the transition to the tier %q is not copied; choose a storage class", tier))
		}
	}
	if e := rule.Child("Expiration"); e != nil {
		if all := drop(e, "ExpiredObjectAllVersions"); all != nil && all.Text == "true" {
			note("ExpiredObjectAllVersions is not copied, so only current versions expire; add NoncurrentVersionExpiration")
		}
		if e.Child("Days") != nil || e.Child("Date") != nil { // such a rule removes expired markers anyway
			drop(e, "ExpiredObjectDeleteMarker")
		}
		if len(e.Children) == 0 {
			drop(rule, "Expiration")
		}
	}
	if e := rule.Child("NoncurrentVersionExpiration"); e != nil && e.Child("NoncurrentDays") == nil {
		e.Children = append(e.Children, &s3xml.Node{Name: "NoncurrentDays", Text: "1"})
		note("surplus noncurrent versions expire after one day, not at once")
	}
}

// drop removes the children of a name, and returns the first.
func drop(n *s3xml.Node, name string) *s3xml.Node {
	first := n.Child(name)
	n.Children = slices.DeleteFunc(n.Children, func(c *s3xml.Node) bool { return c.Name == name })
	return first
}

func writeNode(w *s3xml.Writer, n *s3xml.Node) {
	if len(n.Children) == 0 {
		w.Text(n.Name, n.Text)
		return
	}
	w.Open(n.Name)
	for _, c := range n.Children {
		writeNode(w, c)
	}
	w.Close()
}
