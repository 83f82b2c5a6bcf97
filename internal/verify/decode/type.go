package decode

import "strconv"

// Type is the type of a field, as far as the record's own schema contains it. A record without a
// schema has no known attributes.
type Type struct{ of *dataType }

func (t Type) isKnown() bool { return t.of.fingerprint != 0 }

// Differs reports whether t and u are known to differ in kind, parameters, optionality or default.
func (t Type) Differs(u Type) bool {
	return t.isKnown() && u.isKnown() && t.of.fingerprint != u.of.fingerprint
}

// LogicalName returns the name of the logical type in Kafka Connect, or "" if none is known.
func (t Type) LogicalName() string {
	if !t.isKnown() || t.of.logical == wrapperName {
		return ""
	}
	return t.of.logical
}

// MayBeDefault reports whether t has a default that is not known to differ from v.
func (t Type) MayBeDefault(v Value) bool {
	switch d := t.of.defaultValue.(type) {
	case nil:
		return false
	case bool:
		return strconv.FormatBool(d) == string(v.Bytes)
	case float64:
		n, _ := strconv.ParseFloat(v.String(), 64)
		return n == d || (v.Kind == Float && float32(n) == float32(d))
	case string: // bytes and decimals have another encoding in each format
		return v.Kind != String || d == string(v.Bytes)
	}
	return true
}

// WritesNullAsZero reports whether t is a Protobuf scalar without presence.
func (t Type) WritesNullAsZero() bool {
	return t.of.number != 0 && !t.of.optional && t.of.logical == ""
}
