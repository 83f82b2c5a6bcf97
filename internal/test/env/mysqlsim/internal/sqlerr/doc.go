// Package sqlerr aborts a statement with a server error.
//
// As in text/template, the recursive parser and evaluator panic, and [Catch] converts the panic to
// an error at the statement boundary.
package sqlerr
