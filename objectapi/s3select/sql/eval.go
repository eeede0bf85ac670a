package sql

import (
	"time"

	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3select/value"
)

// maxWork bounds the work on one record: 32 passes over the largest.
const maxWork = 32 * value.MaxRecord

var errWork = s3err.Errorf(s3err.UnsupportedSQLOperation,
	"The expression takes too much work for one record. Use fewer operations on long strings, or simpler patterns.")

type (
	// expr is a parsed expression.
	expr func(*env) value.Value
	// operator is an operator with all its operands but the left one.
	operator func(e *env, left value.Value) value.Value
	// function computes with arguments that are neither NULL nor MISSING.
	function func(e *env, args []value.Value) (value.Value, error)
)

// env is what expressions are evaluated in. Its first error stays; what fails is
// NULL, and nothing costly is done from then on.
type env struct {
	now    time.Time
	record value.Value
	work   int
	stack  []value.Value // arguments of the calls under way
	err    error
}

func (e *env) begin(record value.Value) { e.record, e.work = record, 0 }

func (e *env) fail(err error) {
	if e.err == nil {
		e.err = err
	}
}

// spend accounts for work and reports whether it may be done.
func (e *env) spend(n int) bool {
	if e.work += n; e.work > maxWork {
		e.fail(errWork)
	}
	return e.err == nil
}

// touch accounts for one pass over v.
func (e *env) touch(v value.Value) bool {
	s, _ := v.(string)
	return e.spend(1 + len(s))
}

// truth returns a condition's value: true, false or nil.
func (e *env) truth(v value.Value) value.Value {
	if _, ok := v.(bool); ok {
		return v
	}
	if !value.Absent(v) {
		e.fail(s3err.Errorf(s3err.InvalidDataType, "A condition is of type %s, not BOOL.", value.Type(v)))
	}
	return nil
}

func constant(v value.Value) expr { return func(*env) value.Value { return v } }

// chain applies operators from left to right.
func chain(first expr, operators []operator) expr {
	if len(operators) == 0 {
		return first
	}
	return func(e *env) value.Value {
		v := first(e)
		for _, op := range operators {
			v = op(e, v)
		}
		return v
	}
}

// strict is the operator that calls f with its left operand and the others, and
// is NULL if one of them is NULL or MISSING.
func strict(f function, others ...expr) operator {
	return func(e *env, left value.Value) value.Value {
		base := len(e.stack)
		defer func() { e.stack = e.stack[:base] }()
		e.stack = append(e.stack, left)
		for _, x := range others {
			v := x(e)
			e.stack = append(e.stack, v)
		}
		for _, v := range e.stack[base:] {
			if value.Absent(v) || !e.touch(v) {
				return nil
			}
		}
		v, err := f(e, e.stack[base:])
		if err != nil {
			e.fail(err)
			return nil
		}
		return v
	}
}

// call is strict for a function.
func call(f function, first expr, others ...expr) expr {
	return chain(first, []operator{strict(f, others...)})
}
