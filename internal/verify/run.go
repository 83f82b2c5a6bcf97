package verify

import (
	"context"
	"errors"
)

// Run compares a connector's tables with their topics.
func Run(context.Context, Options) (*Report, error) { return nil, errors.ErrUnsupported }
