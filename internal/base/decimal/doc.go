// Package decimal reads and writes MySQL's packed DECIMAL format.
//
// The format stores each group of nine digits as a four-byte big-endian integer. The first and
// last groups may be shorter. In a positive number, the highest bit is set. In a negative
// number, all bits are inverted. Source: MySQL strings/decimal.cc, decimal2bin.
package decimal
