// Package exact converts column values to the types of a contract without loss.
//
// Unlike the conversions for change topics, these depend on no connector property, and are the
// same for snapshot rows and binlog rows.
package exact
