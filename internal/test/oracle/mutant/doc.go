// Package mutant injects known bugs into the daemon, to show that the fault tests detect them.
//
// A package declares its part of a bug in the file mutations_test.go, with [Replace]. The
// declarations are ordinary Go, so the compiler checks them and a rename updates them. They do
// not depend on the text of the product's source, and the product contains no hooks.
package mutant
