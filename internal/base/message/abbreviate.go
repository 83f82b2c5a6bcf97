package message

import "fmt"

// Abbreviate shortens user input for a message.
func Abbreviate(text string) string {
	const maxRunes = 100
	if short := fmt.Sprintf("%.*s", maxRunes, text); len(short) < len(text) {
		return short + "…"
	}
	return text
}
