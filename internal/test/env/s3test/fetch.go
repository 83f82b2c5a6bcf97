package s3test

import (
	"context"

	"cdcd/internal/test/env/fetch"
)

// While go.mod requires the same AWS SDK as this version, both share its compiled packages.
const version = "v1.8.0"

// Fetch builds the server unless it is cached, and returns its name and version.
func Fetch(ctx context.Context) (string, error) {
	server, err := serverItem().Get(ctx)
	return server.Got, err
}

func serverItem() fetch.Item {
	const program = "github.com/versity/versitygw/cmd/versitygw@" + version
	return fetch.Item{
		Name: "versitygw-" + version, Recipe: program,
		Make: func(ctx context.Context, dir string) (string, error) {
			return "versitygw " + version, fetch.GoProgram(ctx, dir, program)
		},
	}
}
