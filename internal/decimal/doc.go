// Package decimal reads and writes MySQL's packed DECIMAL format.
//
// A packed decimal is its digits in groups of nine, four bytes big-endian
// each; the group at either end may be shorter. The highest bit is set in
// positive numbers; all bits of negative ones are inverted.
// Source: MySQL strings/decimal.cc, decimal2bin.
package decimal
