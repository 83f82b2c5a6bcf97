package format

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/contract"
	"cdcd/sink/format/internal/exact"
	"cdcd/sink/internal/rowerror"
	"cdcd/sink/shape"
)

// valueCheck validates the values of a column that allows more values than its field. The binlog
// contains such rows between a breaking statement and the one that reverts it.
type valueCheck struct {
	column         int
	inKey, inWhere bool
	fits           func(*event.Value, *shape.Arena) bool
	err            error
}

// planValueChecks replaces the violations of [contract.Contract.Bind] with checks of each value. It
// returns the violations for which that is impossible.
func planValueChecks(c *contract.Contract, s *contract.Source, t *schema.Table, indexes []int, violations []error) (checks []valueCheck, rest []error) {
	for _, err := range violations {
		v, ok := errors.AsType[*contract.Violation](err)
		if !ok || (v.Code != contract.CodeColumnNullable && v.Code != contract.CodeColumnType) {
			rest = append(rest, err)
			continue
		}
		i := slices.IndexFunc(s.Fields, func(f contract.Field) bool { return f.Name == v.Field })
		check := valueCheck{column: indexes[i], inKey: slices.Contains(c.Key, v.Field), inWhere: s.Where.Reads(v.Field)}
		check.err = rowerror.Mark(fmt.Errorf("the value does not fit field %s: %s", v.Field, v.Message))
		if v.Code == contract.CodeColumnNullable {
			check.fits = func(v *event.Value, _ *shape.Arena) bool { return v.Kind != event.Null }
		} else if check.fits = planRangeCheck(&t.Columns[check.column], s.Fields[i].Type); check.fits == nil {
			rest = append(rest, err)
			continue
		}
		checks = append(checks, check)
	}
	return checks, rest
}

// planRangeCheck returns nil unless the column is a number that only has a larger range than t.
func planRangeCheck(c *schema.Column, t contract.Type) func(*event.Value, *shape.Arena) bool {
	text, kinds := exact.Reading(c, contract.Type{Kind: contract.String})
	var fits func(number []byte) bool
	switch bits := map[contract.Kind]int{contract.Int32: 32, contract.Int64: 64}[t.Kind]; {
	case bits > 0 && kinds.Has(event.Int):
		fits = func(number []byte) bool {
			_, err := strconv.ParseInt(string(number), 10, bits)
			return err == nil
		}
	case t.Kind == contract.Decimal && c.Type == schema.TypeDecimal && c.Scale <= t.Scale:
		fits = func(number []byte) bool {
			integer, _, _ := bytes.Cut(bytes.TrimLeft(number, "-0"), []byte("."))
			return len(integer) <= t.Precision-t.Scale
		}
	default:
		return nil
	}
	return func(v *event.Value, room *shape.Arena) bool {
		return !kinds.Has(v.Kind) || fits(text.Read(v, room).Bytes)
	}
}

// checkValues returns a row error if a value of the change does not fit its field.
func (c *contractPlan) checkValues(r *shape.Row) error {
	for _, check := range c.checks {
		for _, image := range [...][]event.Value{r.Images[shape.Before], r.Images[shape.After]} {
			if len(image) > 0 && !check.fits(&image[check.column], r.Room) {
				return check.err
			}
		}
	}
	return nil
}

// isOutsideTopic reports whether a row image certainly has no record in the topic, because its key
// does not fit or where is false.
func (c *contractPlan) isOutsideTopic(r *shape.Row, image shape.Image, where condition) bool {
	for _, check := range c.checks {
		switch {
		case check.fits(&r.Images[image][check.column], r.Room):
		case check.inKey:
			return true
		case check.inWhere:
			where = nil
		}
	}
	if where == nil {
		return false
	}
	matches, err := where(r)
	return !matches && err == nil
}
