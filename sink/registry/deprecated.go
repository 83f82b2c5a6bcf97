package registry

// AwayError is the former name of [UnavailableError].
//
// Deprecated: use [UnavailableError].
type AwayError = UnavailableError

// Break is the former name of [Incompatibility].
//
// Deprecated: use [Incompatibility].
type Break = Incompatibility

// Find is the former name of [LookupStrategy].
//
// Deprecated: use [LookupStrategy].
type Find = LookupStrategy
