// Package conditions contains only tests. They keep unrelated statements out of the module's
// conditions, and require parentheses around && inside ||.
package conditions
