package format

import (
	"cdcd/internal/base/java"
	"cdcd/sink/contract"
	"cdcd/sink/shape"
)

// publishedSchema returns the schema of a field in the records of c.
func publishedSchema(c *contract.Contract, f *contract.Field) *shape.Schema {
	if f.Type.Kind != contract.Decimal || !c.DecimalStrings {
		return f.Schema()
	}
	s := shape.Logical(shape.String, contract.DecimalStringName)
	s.Optional = f.Optional
	return s
}

// decimalStringNode converts a decimal field to a string with the field's scale, whose schema is s.
func decimalStringNode(s *shape.Schema, number *shape.Node) *shape.Node {
	column, ok := number.Source.(*shape.Column)
	if !ok { // the column is absent
		return nullNode(s)
	}
	text := *column
	text.Reading = shape.ComputedReading{Kind: shape.String, Append: column.Reading.(shape.DecimalReading).AppendPlain, Plain: true}
	if text.Lost != nil && !text.Lost.Null() { // the zero of [Encoder.ContractDeletePlan]
		text.Lost = new(shape.Text(string(java.AppendPlainDecimal(nil, []byte("0"), false, number.Schema.Scale()))))
	}
	return &shape.Node{Schema: s, Source: &text}
}
