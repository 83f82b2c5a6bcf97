package api

// Part is the former name of [Component].
//
// Deprecated: use [Component].
type Part = Component
