package avro

import (
	"regexp"
	"strconv"
	"sync"

	"cdcd/internal/base/java"
)

// floatDefault matches a float field in a schema that this package generated, from "type"
// through the default value. It cannot match inside a JSON string by accident, because quotes
// are escaped there.
var floatDefault = sync.OnceValue(func() *regexp.Regexp {
	const (
		text  = `"(?:[^"\\]|\\.)*"`
		flat  = `(?:[^"{}]|` + text + `)*`
		float = `(?:"float"|\{"type":"float"` + flat + `(?:\{` + flat + `\}` + flat + `)?\})`
	)
	return regexp.MustCompile(`(,"type":(?:` + float + `|\[` + float + `,"null"\])(?:,"doc":` + text + `)?,"default":)([-\d.E]+)`)
})

// WidenFloatDefaults rewrites a generated schema so that the defaults of float fields have
// double precision. Avro 1.11, which Confluent Platform 7 uses, prints them that way.
func WidenFloatDefaults(schema string) string {
	var out []byte
	end := 0
	for _, at := range floatDefault().FindAllStringSubmatchIndex(schema, -1) {
		f, _ := strconv.ParseFloat(schema[at[4]:at[5]], 32) // cannot fail: schemaWriter wrote the number
		out = java.AppendFloat(append(out, schema[end:at[4]]...), f, 64)
		end = at[5]
	}
	return string(out) + schema[end:]
}
