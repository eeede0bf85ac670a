package sql

import (
	"strings"

	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3select/value"
)

// aggregate folds the values of an expression, without NULL and MISSING.
type aggregate struct {
	name  string
	of    expr
	count int64
	acc   value.Value // the sum, the least or the greatest
}

func (p *parser) aggregate(name string) expr {
	a := &aggregate{name: name, of: constant(true)}
	switch {
	case p.inAggregate:
		p.fail(s3err.UnsupportedSQLStructure, "Aggregates cannot be nested")
	case p.is("*") && name != "COUNT":
		p.fail(s3err.ParseUnsupportedCallWithStar, "Only COUNT takes *")
	case !p.accept("*"):
		p.inAggregate = true
		a.of = p.arguments(name, 1)[0]
		p.inAggregate = false
	}
	p.query.aggregates = append(p.query.aggregates, a)
	return a.result
}

func (a *aggregate) add(e *env) {
	v := a.of(e)
	if value.Absent(v) || !e.touch(v) {
		return
	}
	a.count++
	switch a.name {
	case "SUM", "AVG":
		e.fail(a.sum(v))
	case "MIN":
		a.keep(e, v, -1)
	case "MAX":
		a.keep(e, v, 1)
	}
}

// sum goes on in decimals where integers overflow.
func (a *aggregate) sum(v value.Value) error {
	v, err := value.ToNumber(v)
	if err != nil || a.acc == nil {
		a.acc = v
		return err
	}
	sum, err := value.Arithmetic('+', a.acc, v)
	if err != nil {
		sum, err = value.Arithmetic('+', exactly(a.acc), v)
	}
	a.acc = sum
	return err
}

// exactly returns an integer as a decimal, and another number as it is.
func exactly(number value.Value) value.Value {
	if _, ok := number.(int64); ok {
		number, _ = value.ToDecimal(number)
	}
	return number
}

// keep keeps v if it is the first, or compares to what is kept as wanted.
func (a *aggregate) keep(e *env, v value.Value, wanted int) {
	best := a.acc
	if best == nil {
		best = v
	}
	order, ok := e.compare(v, best)
	if !ok {
		e.fail(s3err.Errorf(s3err.IncorrectSQLFunctionArgumentType,
			"%s cannot compare a value of type %s with one of type %s.", a.name, value.Type(v), value.Type(best)))
	}
	if order == wanted || a.acc == nil {
		if s, ok := v.(string); ok {
			v = strings.Clone(s) // or it would hold on to its whole record
		}
		a.acc = v
	}
}

func (a *aggregate) result(e *env) value.Value {
	switch {
	case a.name == "COUNT":
		return a.count
	case a.name == "AVG" && a.count > 0:
		mean, err := value.Arithmetic('/', exactly(a.acc), a.count)
		e.fail(err)
		return mean
	}
	return a.acc
}
