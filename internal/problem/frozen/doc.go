// Package frozen holds the only sentences of cdcd that cdcd itself compares: those that are stored, and those
// that earlier releases send instead of a code. They must never be reworded. Any other message can be.
package frozen
