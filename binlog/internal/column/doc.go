// Package column decodes the values of a row image into [event.Value].
//
// [Compile] builds a [Decoder] once for each column of a table version. Goroutines may share
// decoders, but each needs its own [Cursor].
//
// The json*.go files convert binary JSON to text. json_diff.go applies the diffs of a partial
// update along paths (json_path.go), and parses only the parts that change (json_tree.go).
package column
