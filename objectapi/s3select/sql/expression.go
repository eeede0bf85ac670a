package sql

import (
	"strings"

	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3select/value"
)

// The rules stand in the order of their precedence, from the loosest.

func (p *parser) expression() expr { return p.nested(p.disjunction) }

func (p *parser) disjunction() expr { return p.binary(p.conjunction, "OR") }

func (p *parser) conjunction() expr { return p.binary(p.negation, "AND") }

func (p *parser) negation() expr {
	if p.accept("NOT") {
		return chain(p.nested(p.negation), []operator{not})
	}
	return p.predicate()
}

func (p *parser) predicate() expr {
	first := p.concatenation()
	var operators []operator
	for {
		var op operator
		negated := p.accept("NOT")
		switch {
		case p.accept("BETWEEN"):
			low := p.concatenation()
			p.expect("AND")
			op = between(low, p.concatenation())
		case p.accept("IN"):
			p.expect("(")
			op = in(p.list())
			p.expect(")")
		case p.accept("LIKE"):
			operands := []expr{p.concatenation()}
			if p.accept("ESCAPE") {
				operands = append(operands, p.concatenation())
			}
			op = strict(like(), operands...)
		case negated:
			p.expected(s3err.ParseExpectedKeyword, "BETWEEN, IN or LIKE")
			return nil
		case p.accept("IS"):
			negated = p.accept("NOT")
			if op = isMissing; !p.accept("MISSING") {
				p.expect("NULL")
				op = isNull
			}
		case p.is("=", "<>", "!=", "<", "<=", ">", ">="):
			symbol := p.next().text
			op = infix(symbol, p.concatenation())
		default:
			return chain(first, operators)
		}
		if operators = append(operators, op); negated {
			operators = append(operators, not)
		}
	}
}

func (p *parser) concatenation() expr { return p.binary(p.sum, "||") }

func (p *parser) sum() expr { return p.binary(p.product, "+", "-") }

func (p *parser) product() expr { return p.binary(p.signed, "*", "/", "%") }

// binary parses operands with these operators between them.
func (p *parser) binary(operand func() expr, symbols ...string) expr {
	first := operand()
	var operators []operator
	for p.is(symbols...) {
		symbol := strings.ToUpper(p.next().text)
		operators = append(operators, infix(symbol, operand()))
	}
	return chain(first, operators)
}

func (p *parser) signed() expr {
	if !p.is("+", "-") {
		return p.primary()
	}
	sign := p.next().text
	if p.tok.kind == tokenNumber {
		return p.number(sign) // the least integer has no positive counterpart
	}
	return call(arithmetic(sign[0]), constant(int64(0)), p.nested(p.signed))
}

func (p *parser) primary() expr {
	switch {
	case p.tok.kind == tokenNumber:
		return p.number("")
	case p.tok.kind == tokenString:
		return constant(p.next().text)
	case p.tok.kind == tokenTimestamp:
		t, ok := value.ParseTimestamp(p.tok.text)
		return p.literal(t, ok, "timestamp")
	case p.is("TRUE", "FALSE"):
		return constant(strings.EqualFold(p.next().text, "TRUE"))
	case p.accept("NULL"):
		return constant(nil)
	case p.accept("MISSING"):
		return constant(value.Missing{})
	case p.accept("CASE"):
		return p.cases()
	case p.accept("("):
		x := p.expression()
		p.expect(")")
		return x
	case p.isName():
		name := p.next()
		if name.kind != tokenWord || !p.accept("(") {
			return p.reference(name)
		}
		x := p.function(name)
		p.expect(")")
		return x
	}
	p.expected(s3err.ParseExpectedExpression, "an expression")
	return nil
}

func (p *parser) number(sign string) expr {
	n, ok := value.ParseNumber(sign + p.tok.text)
	return p.literal(n, ok, "number")
}

func (p *parser) literal(v value.Value, ok bool, what string) expr {
	if !ok {
		p.fail(s3err.LexerInvalidLiteral, "The %s is not valid", what)
	}
	p.next()
	return constant(v)
}

// list parses one expression or more, with commas between them.
func (p *parser) list() (list []expr) {
	for more := true; more; more = p.accept(",") {
		list = append(list, p.expression())
	}
	return list
}

// cases parses what follows CASE. Without a subject, each WHEN is a condition.
func (p *parser) cases() expr {
	var subject expr
	if !p.is("WHEN") {
		subject = p.expression()
	}
	if !p.is("WHEN") {
		p.expected(s3err.ParseExpectedWhenClause, "WHEN")
	}
	var whens, thens []expr
	for p.accept("WHEN") {
		whens = append(whens, p.expression())
		p.expect("THEN")
		thens = append(thens, p.expression())
	}
	otherwise := constant(nil)
	if p.accept("ELSE") {
		otherwise = p.expression()
	}
	p.expect("END")
	return func(e *env) value.Value {
		var v value.Value
		if subject != nil {
			v = subject(e)
		}
		for i, when := range whens {
			holds := when(e)
			if subject != nil {
				holds = e.equal(v, holds)
			}
			if e.truth(holds) == true {
				return thens[i](e)
			}
		}
		return otherwise(e)
	}
}
