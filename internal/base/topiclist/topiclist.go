package topiclist

import "context"

// List holds the topics that a sink's account may see. It stays empty if the sink is unreachable.
type List struct {
	Names         []string
	DeleteCommand func(names []string) string
	Err           error
}

type key struct{}

// Request returns a context in which a sink's Examine method fills in the list.
func Request(ctx context.Context) (context.Context, *List) {
	list := &List{}
	return context.WithValue(ctx, key{}, list), list
}

// Requested returns the list to fill in, or nil.
func Requested(ctx context.Context) *List {
	list, _ := ctx.Value(key{}).(*List)
	return list
}
