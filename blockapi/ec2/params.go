package ec2

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/query"
	"github.com/cairn-storage/cairn/store"
)

// params are the parameters of a request. Handlers take what they know by name and
// type, then ask [request.ready] whether all is well: the first mistake is kept until then, and
// what nobody took is one too.
type params struct {
	values *query.Params
	prefix string // of the structure that is read
	all    *taken
}

// taken is what the parameters of one request share.
type taken struct {
	names map[string]bool
	err   error
}

// maxParams is how many parameters a request may have: a thousand ids or tags, and
// some more.
const maxParams = 4000

// parse reads the parameters from the body of a POST, or the query of a GET.
func parse(r *access.Request) (*params, error) {
	malformed := func(cause error) error { return store.Errorf(store.KindInvalid, "read parameters", "%w", cause) }
	if r.Method == http.MethodPost && bytes.ContainsRune(r.Body, ';') {
		return nil, malformed(errors.New("a semicolon must be percent-encoded"))
	}
	inBody := 0
	values, err := query.Parse(r, query.Dialect{Malformed: malformed, Accept: func(_ *query.Params, next query.Param) (bool, error) {
		if !next.InBody {
			return !strings.HasPrefix(next.Name, "X-Amz-"), nil // those are the signature of a presigned request
		}
		if next.Repeated {
			return false, apiError("InvalidParameterCombination", "The parameter "+next.Name+" is specified more than once.")
		}
		if inBody++; inBody > maxParams {
			return false, store.Errorf(store.KindTooLarge, "read parameters", "more than %d", maxParams)
		}
		return true, nil
	}})
	if err != nil {
		return nil, err
	}
	return &params{values: values, all: &taken{names: map[string]bool{}}}, nil
}

func (p *params) fail(code, format string, args ...any) {
	if p.all.err == nil {
		p.all.err = apiError(code, fmt.Sprintf(format, args...))
	}
}

// mistake returns the first one, when all parameters were taken.
func (p *params) mistake() error {
	if p.all.err != nil {
		return p.all.err
	}
	for _, name := range slices.Sorted(p.values.Names()) {
		if !p.all.names[name] {
			return apiError("UnknownParameter", "The parameter "+name+" is not recognized, or Cairn does not support it.")
		}
	}
	return nil
}

// str takes a parameter; "" if it is not there.
func (p *params) str(name string) string {
	p.all.names[p.prefix+name] = true
	value, _ := p.values.Lookup(p.prefix + name)
	return value
}

// need is str for a parameter that must be there.
func (p *params) need(name string) string {
	v := p.str(name)
	if v == "" {
		p.fail("MissingParameter", "The request must contain the parameter %s", p.prefix+name)
	}
	return v
}

// num takes a number; 0 if it is not there.
func (p *params) num(name string) uint32 {
	v := p.str(name)
	if v == "" {
		return 0
	}
	n, err := strconv.ParseUint(v, 10, 32)
	if err != nil {
		p.fail("InvalidParameterValue", "Value (%s) for parameter %s is invalid. It must be a number.", v, p.prefix+name)
	}
	return uint32(n)
}

// flag takes a yes or no; no if it is not there.
func (p *params) flag(name string) bool {
	yes := p.maybe(name)
	return yes != nil && *yes
}

// maybe takes a yes or no; nil if it is not there.
func (p *params) maybe(name string) *bool {
	v := p.str(name)
	if v == "" {
		return nil
	}
	yes := strings.EqualFold(v, "true")
	if !yes && !strings.EqualFold(v, "false") {
		p.fail("InvalidParameterValue", "Value (%s) for parameter %s is invalid. It must be true or false.", v, p.prefix+name)
	}
	return &yes
}

// time takes a time; 0 if it is not there.
func (p *params) time(name string) store.Time {
	v := p.str(name)
	if v == "" {
		return 0
	}
	t, err := time.Parse(time.RFC3339, v)
	if err != nil {
		p.fail("InvalidParameterValue", "Value (%s) for parameter %s is invalid. It must be a time.", v, p.prefix+name)
	}
	return store.TimeOf(t)
}

// list takes name.1, name.2 and so on.
func (p *params) list(name string) (all []string) {
	for i := 1; ; i++ {
		at := name + "." + strconv.Itoa(i)
		if _, ok := p.values.Lookup(p.prefix + at); !ok {
			return all
		}
		all = append(all, p.str(at))
	}
}

// each gives the structures name.1, name.2 and so on to f.
func (p *params) each(name string, f func(*params)) {
	for i := 1; ; i++ {
		member := p.prefix + name + "." + strconv.Itoa(i)
		if !p.values.HasMembers(member) {
			return
		}
		f(&params{values: p.values, prefix: member + ".", all: p.all})
	}
}

// oneOf is need for a parameter that has few values.
func (p *params) oneOf(name string, values ...string) string {
	v := p.need(name)
	if v != "" && !slices.Contains(values, v) {
		p.fail("InvalidParameterValue", "Value (%s) for parameter %s is invalid. It must be one of %s.", v, p.prefix+name, strings.Join(values, ", "))
	}
	return v
}
