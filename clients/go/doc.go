// Package cdcd reads cdcd's change records and applies each change once.
//
// A [Decoder] turns a [Record] from any Kafka client into a [Change]. A [Table] writes the
// change to a table in your database, unless it or a newer change to the same row was already
// applied. If you write your own SQL, a [Ledger] reports which changes to apply. An [Assembler]
// groups changes by source transaction. A [Resolver] restores values that were too large for
// their topic.
package cdcd
