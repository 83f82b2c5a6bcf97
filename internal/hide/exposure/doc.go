// Package exposure finds the columns and rows of a table that a connector's transforms hide.
//
// Transforms name fields, which earlier steps may have renamed, flattened or converted. The package
// therefore runs the chain on a sample row, and counts the fields that read each column before and after
// every step that can hide data.
package exposure
