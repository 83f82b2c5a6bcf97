package config

import (
	"strings"

	"cdcd/sink/printer/json"
	"cdcd/sink/printer/plain"
	"cdcd/sink/shape"
)

// printer reads how keys or values are written: the converter of Kafka Connect that is
// named, with its options. Nil where there is none of its class.
func (p *parser) printer(side string) shape.Printer {
	return p.printerOf(side+".converter", side+".converter.")
}

// headerPrinter reads how headers are written; nil stands for SimpleHeaderConverter.
func (p *parser) headerPrinter() shape.Printer {
	const name = "header.converter"
	if !p.v.Set(name) || strings.HasSuffix(p.v.Text(name), "SimpleHeaderConverter") {
		return nil
	}
	return p.printer("header")
}

// printerOf reads the converter that a property names, whose options begin with prefix.
func (p *parser) printerOf(name, prefix string) shape.Printer {
	class := p.v.Text(name)
	if printer := p.registered(class, name, prefix); printer != nil {
		return printer
	}
	switch class[strings.LastIndexByte(class, '.')+1:] {
	case "CloudEventsConverter":
		return p.cloudEvents(prefix)
	case "ExtJsonConverter":
		return p.extJSON(name, prefix)
	case "", "JsonConverter":
		return p.json(name, prefix)
	case "StringConverter":
		p.checkStringEncoding(name, prefix)
		return plain.String{}
	case "ShortConverter":
		return plain.Number{Kind: shape.Int16}
	case "IntegerConverter":
		return plain.Number{Kind: shape.Int32}
	case "LongConverter":
		return plain.Number{Kind: shape.Int64}
	case "FloatConverter":
		return plain.Number{Kind: shape.Float32}
	case "DoubleConverter":
		return plain.Number{Kind: shape.Float64}
	case "BooleanConverter":
		return plain.Number{Kind: shape.Boolean}
	case "ByteArrayConverter", "BinaryDataConverter":
		const delegate = "delegate.converter.type"
		b := plain.Bytes{Arrays: class == "io.debezium.converters.ByteArrayConverter"}
		if p.v.Set(prefix + delegate) {
			b.Delegate = p.printerOf(prefix+delegate, prefix+delegate+".")
		}
		return b
	}
	return nil // the table of properties refuses it
}

func (p *parser) json(name, prefix string) json.Converter {
	return json.Converter{
		Schemas:        !p.option(name, prefix+"schemas.enable") || p.v.Bool(prefix+"schemas.enable"),
		KeepNulls:      p.option(name, prefix+"replace.null.with.default") && !p.v.Bool(prefix+"replace.null.with.default"),
		DecimalNumeric: p.option(name, prefix+"decimal.format") && strings.EqualFold(p.v.Text(prefix+"decimal.format"), "NUMERIC"),
	}
}

// option tells whether an option of a converter is set. It counts only when the converter
// is named beside it, as in Kafka Connect; otherwise the default applies, which is JSON
// with schemas.
func (p *parser) option(converter, name string) bool {
	if !p.v.Set(name) {
		return false
	}
	if !p.v.Set(converter) {
		p.warn(name, "has no effect without "+converter+" beside it, as in Kafka Connect")
		return false
	}
	return true
}
