package unlogged

import (
	"cdcd/sink/format"
	"cdcd/sink/printer/json"
)

// keepsNulls reports whether records certainly have NULL for such a value, and not the column's default.
func keepsNulls(cfg *format.Config) bool {
	if len(cfg.Transforms) > 0 { // most have their own option
		return false
	}
	switch p := cfg.ValuePrinter.(type) {
	case nil:
		return cfg.KeepNulls
	case json.Converter:
		return p.KeepNulls
	case interface{ KeepsNulls() bool }:
		return p.KeepsNulls()
	}
	return false
}
