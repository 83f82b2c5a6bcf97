package message

import (
	"slices"
	"strings"
)

// Command returns a cdcd command line for a shell. It quotes the arguments, such as a connector's name. The flags
// must be quoted already, and may be "".
func Command(command, flags string, args ...string) string {
	quoted := make([]string, len(args))
	for i, arg := range args {
		quoted[i] = ShellWord(arg)
	}
	words := slices.Concat([]string{"cdcd", command}, quoted, []string{flags})
	if slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "-") }) {
		words = slices.Concat([]string{"cdcd", command, flags, "--"}, quoted)
	}
	return strings.Join(slices.DeleteFunc(words, func(word string) bool { return word == "" }), " ")
}
