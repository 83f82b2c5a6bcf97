package shape

import (
	"strconv"
	"strings"
	"unicode/utf16"
)

// Values of schema.name.adjustment.mode and field.name.adjustment.mode. Any other value leaves
// names unchanged.
const (
	namesAvro        = "avro"
	namesAvroUnicode = "avro_unicode"
)

// AdjustSchemaName makes a schema name valid for Avro, according to
// schema.name.adjustment.mode. Source: SchemaNameAdjuster.
func AdjustSchemaName(mode, name string) string {
	switch mode {
	case namesAvro:
		return prefixLeadingDigit(adjustUnits(name, isFullNameUnit, replaceWithUnderscore))
	case namesAvroUnicode:
		return escapeLeadingDigit(adjustUnits(name, isUnicodeFullNameUnit, unicodeEscape))
	}
	return name
}

// AdjustFieldName makes a field name valid for Avro, according to field.name.adjustment.mode.
// Source: FieldNameSelector, FieldNameSanitizer.
func AdjustFieldName(mode, name string) string {
	switch mode {
	case namesAvro:
		return prefixLeadingDigit(adjustUnits(name, isFieldUnit, replaceWithUnderscore))
	case namesAvroUnicode:
		return escapeLeadingDigit(adjustUnits(name, isAlphanumeric, unicodeEscape))
	}
	return name
}

// AdjustTopic replaces characters that are invalid in a topic name with '_'. If escape is true,
// it escapes them instead, and also escapes '_'.
func AdjustTopic(name string, escape bool) string {
	valid, replace := isTopicUnit, replaceWithUnderscore
	if escape {
		valid, replace = isUnicodeTopicUnit, unicodeEscape
	}
	if name = adjustUnits(name, valid, replace); name == "." || name == ".." {
		return strings.Repeat(replace('.'), len(name))
	}
	return name
}

// adjustUnits replaces the UTF-16 units of s that are not valid.
func adjustUnits(s string, valid func(uint16) bool, replace func(uint16) string) string {
	var b strings.Builder
	for _, u := range utf16.Encode([]rune(s)) {
		if valid(u) {
			b.WriteByte(byte(u))
		} else {
			b.WriteString(replace(u))
		}
	}
	return b.String()
}

// prefixLeadingDigit puts '_' in front of a name that begins with a digit.
func prefixLeadingDigit(s string) string {
	if startsWithDigit(s) {
		return "_" + s
	}
	return s
}

// escapeLeadingDigit escapes the digit that a name begins with.
func escapeLeadingDigit(s string) string {
	if startsWithDigit(s) {
		return unicodeEscape(uint16(s[0])) + s[1:]
	}
	return s
}

func startsWithDigit(s string) bool { return s != "" && s[0] >= '0' && s[0] <= '9' }

func replaceWithUnderscore(uint16) string { return "_" }

// unicodeEscape returns "_u" followed by u in hex. It reproduces Debezium's uneven padding: 0x9
// becomes _u009, 0xe9 becomes _u00e9, and 0x3b1 becomes _u3b1.
// Source: UnicodeReplacementFunction.
func unicodeEscape(u uint16) string {
	digits := strconv.FormatUint(uint64(u), 16)
	if len(digits) <= 2 {
		digits = "00" + digits
	}
	return "_u" + digits
}

func isAlphanumeric(u uint16) bool {
	return ('a' <= u && u <= 'z') || ('A' <= u && u <= 'Z') || ('0' <= u && u <= '9')
}
func isFieldUnit(u uint16) bool           { return isAlphanumeric(u) || u == '_' }
func isFullNameUnit(u uint16) bool        { return isFieldUnit(u) || u == '.' }
func isTopicUnit(u uint16) bool           { return isFullNameUnit(u) || u == '-' }
func isUnicodeTopicUnit(u uint16) bool    { return isUnicodeFullNameUnit(u) || u == '-' }
func isUnicodeFullNameUnit(u uint16) bool { return isAlphanumeric(u) || u == '.' }
