// Package expression evaluates a subset of Groovy and of JavaScript on records, with the
// variables that Debezium's Filter and ContentBasedRouter define.
//
// An expression goes through three steps:
//
//  1. [Parse] builds a syntax tree, once for a configuration.
//  2. [Expression.Plan] resolves the fields and computes the constant parts, once for each
//     shape of record.
//  3. [Plan.Evaluate] computes the rest for a row. Comparisons do not allocate.
//
// Every result equals that of the real script engine. Syntax and methods outside the subset
// are rejected by Parse. An operation that is outside the subset only for some operand types
// returns [ErrUnsupported]. Errors quote the expression, never a value of the row.
package expression
