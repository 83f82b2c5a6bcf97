package pulsar

import (
	"context"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"

	"cdcd/internal/base/message"
	"cdcd/internal/base/topiclist"
)

// listTopics returns the persistent topics of a namespace.
func (p *probe) listTopics(ctx context.Context, namespace string) topiclist.List {
	request := protoMessage{}.withNumber(topicsRequestID, 0).withString(topicsNamespace, namespace)
	response, err := p.roundTrip(ctx, commandTopics, request, commandTopicsResponse)
	if err != nil {
		return topiclist.List{Err: err}
	}
	prefix, partitioned := "persistent://"+namespace+"/", map[string]bool{}
	for len(response) > 0 {
		field, _, size := protowire.ConsumeField(response)
		if size < 0 {
			return topiclist.List{Err: errProtocol}
		}
		if field == topicsNames {
			name, _, isPartition := strings.Cut(strings.TrimPrefix(string(response.bytes(field)), prefix), partitionInfix)
			partitioned[name] = isPartition
		}
		response = response[size:]
	}
	return topiclist.List{Names: slices.Sorted(maps.Keys(partitioned)), DeleteCommand: func(names []string) string {
		commands := make([]string, len(names))
		for i, name := range names {
			action := "delete"
			if partitioned[name] {
				action = "delete-partitioned-topic"
			}
			commands[i] = "pulsar-admin topics " + action + " " + message.ShellWord(prefix+name)
		}
		return strings.Join(commands, "; ")
	}}
}
