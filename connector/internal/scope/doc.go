// Package scope decides which outputs of a table a cause marks, and whether they can be verified.
package scope
