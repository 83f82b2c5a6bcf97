// Package compare decides whether a record matches a row.
//
// [Outputs] runs the connector's transforms on each table's record templates, and traces the
// inputs of every resulting field. A field is compared if it depends only on the row. An
// output is refused if the last record of a key is not determined by the row.
//
// A [Comparer] encodes rows with the connector's own plan, and decodes the result like a record of
// the topic. It reduces both sides to a [Digest]. If the digests differ, [Comparer.Compare]
// classifies each field.
//
// Table versions have no binlog position, so the age of a record is inferred from its content. A
// value is outdated if the record fits an older version, and the ALTER would have converted that
// value to the current one. A column that the record lacks must hold its default, or
// the value of a former column. Without a schema, another unit, scale or JSON type is never outdated, but
// different.
//
// A change that precedes the connector's first start, or a new expression of a generated column,
// can therefore appear as different. If the versions cannot distinguish a renamed column from a
// replaced one, the outcome is unknown. StringConverter supports neither check, and the records of
// an earlier converter class cannot be decoded.
package compare
