package access

import (
	"fmt"
	"math"
	"net/http"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"
)

// Validate checks a decoded request against the constraints in the tags of its fields, and
// those of all structures within it. It returns nil or an [*Error] ValidationError about the
// first that does not hold. The error never quotes a value, which may be a secret.
//
//	valid:"required,min=1,max=64,enum=A|B" pattern:"[a-z]+" each:"min=1,max=128"
//
// min and max bound the characters of a string, the length of a slice or map, and the value of
// a number. A pattern must match the whole string. Of a list, enum, pattern and each constrain
// the members. A field that has its zero value is absent, and only required looks at it; to
// tell 0 or "" from absent, use a pointer. A tag that cannot be read is a bug, and panics.
func Validate(in any) error { return validateWithin(reflect.ValueOf(in), "") }

// constraint is what the tags of a field say.
type constraint struct {
	required bool
	min, max float64
	enum     []string
	pattern  *regexp.Regexp
	source   string      // of the pattern
	each     *constraint // of the members of a list
}

// constraints has the *constraint of each reflect.StructTag that was met.
var constraints sync.Map

func constraintOf(tag reflect.StructTag) *constraint {
	if c, ok := constraints.Load(tag); ok {
		return c.(*constraint)
	}
	c := parseConstraint(tag.Get("valid"))
	c.each = parseConstraint(tag.Get("each"))
	if c.source = tag.Get("pattern"); c.source != "" {
		c.pattern = regexp.MustCompile(`^(?:` + c.source + `)$`)
	}
	c.each.enum, c.each.pattern, c.each.source = c.enum, c.pattern, c.source
	constraints.Store(tag, c)
	return c
}

func parseConstraint(tag string) *constraint {
	c := &constraint{min: math.Inf(-1), max: math.Inf(1)}
	for word := range strings.SplitSeq(tag, ",") {
		var err error
		switch name, value, _ := strings.Cut(word, "="); name {
		case "":
		case "required":
			c.required = true
		case "min":
			c.min, err = strconv.ParseFloat(value, 64)
		case "max":
			c.max, err = strconv.ParseFloat(value, 64)
		case "enum":
			c.enum = strings.Split(value, "|")
		default:
			err = strconv.ErrSyntax
		}
		if err != nil {
			panic(fmt.Sprintf("access: constraint %q: %v", tag, err))
		}
	}
	return c
}

// validateWithin checks the fields of all structures in v, which is found at path.
func validateWithin(v reflect.Value, path string) (err error) {
	switch v = reflect.Indirect(v); v.Kind() {
	case reflect.Struct:
		for i := 0; i < v.NumField() && err == nil; i++ {
			if f := v.Type().Field(i); f.Anonymous {
				err = validateWithin(v.Field(i), path)
			} else if f.IsExported() {
				err = constraintOf(f.Tag).field(v.Field(i), path+strings.ToLower(f.Name[:1])+f.Name[1:])
			}
		}
	case reflect.Map:
		for it := v.MapRange(); err == nil && it.Next(); {
			err = validateWithin(it.Value(), path+"value.")
		}
	}
	return err
}

func (c *constraint) field(v reflect.Value, path string) error {
	switch {
	case !v.IsZero():
		return c.value(reflect.Indirect(v), path)
	case c.required:
		return violation(path, "not be null")
	}
	return nil
}

func (c *constraint) value(v reflect.Value, path string) error {
	switch {
	case v.Kind() == reflect.String:
		return c.text(v.String(), path)
	case v.CanInt():
		return c.bound(float64(v.Int()), "value", path)
	case v.CanUint():
		return c.bound(float64(v.Uint()), "value", path)
	case v.CanFloat():
		return c.bound(v.Float(), "value", path)
	case v.Kind() == reflect.Slice:
		return c.list(v, path)
	case v.Kind() == reflect.Map:
		if err := c.bound(float64(v.Len()), "length", path); err != nil {
			return err
		}
	}
	return validateWithin(v, path+".")
}

func (c *constraint) list(v reflect.Value, path string) error {
	err := c.bound(float64(v.Len()), "length", path)
	if c.each == nil || v.Type().Elem().Kind() == reflect.Uint8 {
		return err
	}
	for i := 0; i < v.Len() && err == nil; i++ {
		err = c.each.value(reflect.Indirect(v.Index(i)), path+"."+strconv.Itoa(i+1)+".member")
	}
	return err
}

func (c *constraint) text(s, path string) error {
	switch err := c.bound(float64(utf8.RuneCountInString(s)), "length", path); {
	case err != nil:
		return err
	case c.enum != nil && !slices.Contains(c.enum, s):
		return violation(path, "satisfy enum value set: ["+strings.Join(c.enum, ", ")+"]")
	case c.pattern != nil && !c.pattern.MatchString(s):
		return violation(path, "satisfy regular expression pattern: "+c.source)
	}
	return nil
}

func (c *constraint) bound(n float64, what, path string) error {
	switch {
	case n < c.min:
		return violation(path, "have "+what+" greater than or equal to "+strconv.FormatFloat(c.min, 'f', -1, 64))
	case n > c.max:
		return violation(path, "have "+what+" less than or equal to "+strconv.FormatFloat(c.max, 'f', -1, 64))
	}
	return nil
}

func violation(path, must string) error {
	return Errorf(http.StatusBadRequest, "ValidationError",
		"1 validation error detected: Value at '%s' failed to satisfy constraint: Member must %s", path, must)
}
