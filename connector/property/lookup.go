package property

// Required is the text of the [Error] for a missing required property.
const Required = "is required"

// Counts reports whether a property's value can have an effect. It returns true for unknown
// names.
func Counts(name string) bool {
	d, known := tableIndex().find(name)
	return !known || d.hasEffect()
}

// Known reports whether [Table] defines the named property, exactly or by a pattern.
func Known(name string) bool {
	_, known := tableIndex().find(name)
	return known
}
