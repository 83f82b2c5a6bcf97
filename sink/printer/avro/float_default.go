package avro

import (
	"regexp"
	"strconv"
	"sync"

	"cdcd/internal/java"
)

// floatDefault matches a float field of our schema text, from its type to its default. It
// cannot match within a string, in which quotes are escaped.
var floatDefault = sync.OnceValue(func() *regexp.Regexp {
	const (
		text  = `"(?:[^"\\]|\\.)*"`
		flat  = `(?:[^"{}]|` + text + `)*`
		float = `(?:"float"|\{"type":"float"` + flat + `(?:\{` + flat + `\}` + flat + `)?\})`
	)
	return regexp.MustCompile(`(,"type":(?:` + float + `|\[` + float + `,"null"\])(?:,"doc":` + text + `)?,"default":)([-\d.E]+)`)
})

// WidenFloatDefaults returns a schema of this package as Avro 1.11 prints it, which Confluent's
// release 7 uses: the default of a float field has the digits of a double.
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
