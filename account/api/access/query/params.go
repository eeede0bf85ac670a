package query

import (
	"iter"
	"net/http"
	"strings"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/internal/uri"
)

// Params holds the parameters of a request as the tree that their dotted names describe. [API]
// decodes it into structures; EC2, which speaks a dialect of the protocol, reads it by name.
type Params struct {
	root  node
	nodes int
}

// Param is one parameter of a request, percent-decoded.
type Param struct {
	Name, Value string
	InBody      bool // false for a parameter of the URL
	Repeated    bool // an earlier parameter has the same name
}

// Dialect is what differs between the services that take their input from a form.
type Dialect struct {
	// Accept is called for each parameter in order, and reports whether to keep it. A parameter
	// that is kept replaces an earlier one of the same name. An error ends the parsing. Accept
	// must bound the number of parameters; p holds those kept so far.
	Accept func(p *Params, next Param) (keep bool, err error)
	// Malformed returns the error for a body that is not correctly percent-encoded. cause
	// quotes a part of the body.
	Malformed func(cause error) error
}

// Parse reads the parameters of the URL and then, for a POST, those of the body.
func Parse(r *access.Request, d Dialect) (*Params, error) {
	p := &Params{}
	for _, q := range r.Query {
		if err := p.offer(d, Param{Name: q.Name, Value: q.Value}); err != nil {
			return nil, err
		}
	}
	if r.Method != http.MethodPost {
		return p, nil
	}
	for piece := range strings.SplitSeq(string(r.Body), "&") {
		if piece == "" {
			continue
		}
		name, value, _ := strings.Cut(piece, "=")
		name, err := uri.DecodeForm(name)
		if err == nil {
			value, err = uri.DecodeForm(value)
		}
		if err != nil {
			return nil, d.Malformed(err)
		}
		if err := p.offer(d, Param{Name: name, Value: value, InBody: true}); err != nil {
			return nil, err
		}
	}
	return p, nil
}

// offer adds a parameter if the dialect accepts it.
func (p *Params) offer(d Dialect, next Param) error {
	_, next.Repeated = p.Lookup(next.Name)
	if keep, err := d.Accept(p, next); err != nil || !keep {
		return err
	}
	n, end := &p.root, -1
	for _, part := range split(next.Name) {
		end += 1 + len(part)
		if n.children[part] == nil {
			if n.children == nil {
				n.children = map[string]*node{}
			}
			n.children[part] = &node{name: next.Name[:end]}
			p.nodes++
		}
		n = n.children[part]
	}
	n.value, n.given = next.Value, true
	return nil
}

// split returns the path of a name in the tree. Its length is bounded, so that one name cannot
// create many nodes.
func split(name string) []string { return strings.SplitN(name, ".", maxDepth) }

func (p *Params) find(name string) *node {
	n := &p.root
	for _, part := range split(name) {
		n = n.child(part)
	}
	return n
}

// Lookup returns the value of a parameter, and whether the request has it.
func (p *Params) Lookup(name string) (value string, ok bool) {
	n := p.find(name)
	return n.text(), n != nil && n.given
}

// HasMembers reports whether the name of any parameter starts with name and a dot.
func (p *Params) HasMembers(name string) bool {
	n := p.find(name)
	return n != nil && len(n.children) > 0
}

// Names yields the names of all parameters, in no particular order.
func (p *Params) Names() iter.Seq[string] {
	return func(yield func(string) bool) { p.root.names(yield) }
}

func (n *node) names(yield func(string) bool) bool {
	if n.given && !yield(n.name) {
		return false
	}
	for _, child := range n.children {
		if !child.names(yield) {
			return false
		}
	}
	return true
}
