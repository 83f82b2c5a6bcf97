package format

import "cdcd/internal/java"

// These names remain so that released programs compile.

// HashSetCopy returns the iteration order of a copy of a java.util.HashSet.
//
// Deprecated: cdcd no longer uses this function.
func HashSetCopy(names []string) []string { return java.HashSetCopy(names) }

// HashSetOf returns the iteration order of a java.util.HashSet that is constructed from a list.
//
// Deprecated: cdcd no longer uses this function.
func HashSetOf(names []string) []string { return java.HashSetOf(names) }

// ConcurrentOrder returns the iteration order of a java.util.concurrent.ConcurrentHashMap.
//
// Deprecated: cdcd no longer uses this function.
func ConcurrentOrder(names []string) []string { return java.ConcurrentOrder(names) }
