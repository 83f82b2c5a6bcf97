// Package cdcd reads cdcd's change records and applies each change once.
//
// A [Decoder] turns a [Record] from any Kafka client into a [Change]. A [Table] writes it to
// a read model unless a later change was applied; a [Ledger] makes the same decision for SQL
// of your own. An [Assembler] reassembles source transactions.
package cdcd
