package message

import (
	"slices"
	"strings"
)

// SnapshotCommand returns the shell command that snapshots tables, which are named database.table.
func SnapshotCommand(connector string, blocking bool, tables ...string) string {
	words, names := []string{"cdcd snapshot"}, append([]string{connector}, tables...)
	if blocking {
		words = append(words, "--blocking")
	}
	if slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, "-") }) {
		words = append(words, "--")
	}
	for _, name := range names {
		words = append(words, ShellWord(name))
	}
	return strings.Join(words, " ")
}
