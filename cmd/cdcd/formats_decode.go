package main

import (
	"context"
	"errors"
	"fmt"

	"cdcd/sink/format"
	schemas "cdcd/sink/registry"
	"cdcd/sink/stdout"
)

// decodingSink decodes records with a schema registry before it prints them.
type decodingSink struct {
	*stdout.Stdout

	reader *schemas.Reader
}

// Append decodes and prints the records of b.
func (r decodingSink) Append(ctx context.Context, b *format.Batch) error {
	var plain format.Batch
	for i, record := range b.Records {
		key, value := b.Key(i), b.Value(i)
		var errKey, errValue error
		if record.Rejection == 0 { // a dead letter is already JSON
			key, errKey = r.decode(ctx, key)
			value, errValue = r.decode(ctx, value)
		}
		if err := errors.Join(errKey, errValue); err != nil {
			return fmt.Errorf("read a record of %s: %w", record.Topic.Name, err)
		}
		record.Start, record.KeyLen, record.ValueLen, record.Block = int32(len(plain.Data)), nullableLen(key), nullableLen(value), 0
		plain.Data = append(append(plain.Data, key...), value...)
		plain.Records = append(plain.Records, record)
	}
	return r.Stdout.Append(ctx, &plain)
}

// decode converts a key or value to JSON. It returns nil for nil.
func (r decodingSink) decode(ctx context.Context, data []byte) ([]byte, error) {
	if data == nil {
		return nil, nil
	}
	return r.reader.JSON(ctx, data)
}

func nullableLen(b []byte) int32 {
	if b == nil {
		return -1
	}
	return int32(len(b))
}
