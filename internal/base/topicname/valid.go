package topicname

import "strings"

const (
	maxLength  = 249
	characters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
)

// Valid reports whether Kafka accepts s as a topic name.
func Valid(s string) bool {
	return s != "" && s != "." && s != ".." && len(s) <= maxLength && strings.Trim(s, characters) == ""
}

// Fold returns the same string for names that collide in Kafka, which treats '.' and '_' as equal.
func Fold(name string) string { return strings.ReplaceAll(name, ".", "_") }
