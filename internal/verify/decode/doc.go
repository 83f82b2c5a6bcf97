// Package decode reads the keys and values that a connector's converters write, and returns selected
// fields with canonical values. A canonical value does not depend on the schema id, the order of
// fields, the width of an integer, the scale of a decimal, or the spelling of a number or an escape.
//
// [Open] also replaces the connector's printers with ones that use offline schema ids, so expected
// records pass through the same decoder as the topic's records, and no schema is registered.
//
// The parsers are written here because libraries build the whole value. These skip unselected
// fields, stop after the last selected one, and reuse their buffers. They do not validate the bytes
// that they skip.
package decode
