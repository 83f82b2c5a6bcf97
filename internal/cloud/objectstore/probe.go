package objectstore

import (
	"context"
	"errors"
	"io"
	"strings"
)

// Probe is a small object for testing a store's permissions.
type Probe struct {
	Store Store
	Key   string
}

const probeContent = "cdcd permission check"

// Write creates the object. The caller deletes it.
func (p Probe) Write(ctx context.Context) error {
	return p.Store.Put(ctx, p.Key, strings.NewReader(probeContent))
}

// Read verifies the object's content.
func (p Probe) Read(ctx context.Context) error {
	object, err := p.Store.Get(ctx, p.Key)
	if err != nil {
		return err
	}
	defer object.Close()
	content, err := io.ReadAll(io.LimitReader(object, int64(len(probeContent)+1)))
	if err == nil && string(content) != probeContent {
		return errors.New("the store returned different content for the test object; check the endpoint and any cache in front of it")
	}
	return err
}

// List verifies that a listing contains the object.
func (p Probe) List(ctx context.Context) error {
	for object, err := range p.Store.List(ctx, p.Key) {
		if err != nil || object.Key == p.Key {
			return err
		}
	}
	return errors.New("the store does not list the test object that cdcd has just written; check the endpoint")
}
