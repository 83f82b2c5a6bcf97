// Package sqlscan finds the ends of comments, quoted tokens and words in MySQL and MariaDB SQL.
// Each function examines the start of its input. Callers add their own tokens, such as numbers or
// client commands, and decide which versioned comments apply.
//
// [Unescape] converts the contents of a string literal to its value.
package sqlscan
