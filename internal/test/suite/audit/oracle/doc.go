// Package oracle compares topics with tables for the audit. It uses SELECT, encoding/json and the
// encodings of docs/reference/types.md, and no code of cdcd.
//
// Both sides are converted to a text that does not depend on the column's exact type, so 19.90 equals
// 19.9000. A record is read as a consumer would read it today: by its own schema if it has one, and
// otherwise by the table's current definition.
package oracle
