// Package configtest provides a connector configuration for tests without a server.
package configtest

import (
	"slices"
	"testing"

	"cdcd/connector/config"
)

// Shop returns valid properties, changed by pairs of name and value.
func Shop(changes ...string) map[string]string {
	props := map[string]string{
		"connector.class": "MySql", "topic.prefix": "demo", "snapshot.mode": "no_data", "include.schema.changes": "false",
		"database.hostname": "127.0.0.1", "database.user": "cdcd", "database.password": "s3cret", "database.server.id": "184054",
	}
	for pair := range slices.Chunk(changes, 2) {
		props[pair[0]] = pair[1]
	}
	return props
}

// Parsed returns the configuration of [Shop], and fails the test if it has a warning.
func Parsed(t *testing.T, changes ...string) config.Config {
	t.Helper()
	c, warnings, err := config.Parse("shop", Shop(changes...))
	if err != nil || len(warnings) > 0 {
		t.Fatalf("%q: warnings %v, error %v", changes, warnings, err)
	}
	return c
}
