package binlog

// Named is the former name of [TableLookup].
//
// Deprecated: use [TableLookup].
type Named = TableLookup

// UnreadError is the former name of [SchemaError].
//
// Deprecated: use [SchemaError].
type UnreadError = SchemaError

// Cover is the former name of [ExecutedSet].
//
// Deprecated: use [ExecutedSet].
type Cover = ExecutedSet
