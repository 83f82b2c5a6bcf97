package pulsartest

import (
	"context"
	_ "embed"

	"cdcd/internal/test/env/fetch"
)

const release = "4.2.4" // must match pom.xml

//go:embed pom.xml
var pom string

// Fetch downloads the jars of the broker and the Java client, unless they are cached.
func Fetch(ctx context.Context) (fetch.Entry, error) {
	return fetch.Item{
		Name: "pulsar-" + release, Recipe: pom,
		Make: func(ctx context.Context, dir string) (string, error) {
			return "Pulsar " + release, fetch.Jars(ctx, dir, []byte(pom))
		},
	}.Get(ctx)
}
