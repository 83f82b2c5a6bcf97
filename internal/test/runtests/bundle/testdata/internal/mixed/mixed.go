// Package mixed has both kinds of test files, and is hidden from the bundle's main package.
package mixed

// Prepared is set by TestMain.
var Prepared bool
