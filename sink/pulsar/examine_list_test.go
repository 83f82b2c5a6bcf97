package pulsar

import (
	"strings"
	"testing"

	"cdcd/internal/base/topiclist"
	"cdcd/sink/target"
)

func TestExamine_ListsTopics(t *testing.T) {
	b := sharedBroker(t)
	c := mustParse(t, map[string]string{serviceURL: b.ServiceURL, "namespace": b.Namespace(t)})
	b.CreateTopic(t, c.fullNamespace()+"/plain", 0)
	b.CreateTopic(t, c.fullNamespace()+"/split", 3)
	ctx, list := topiclist.Request(t.Context())
	if r := c.examine(ctx, target.Needs{}); len(r.Found) > 0 || list.Err != nil {
		t.Fatal(r.Found, list.Err)
	}
	want := strings.ReplaceAll("pulsar-admin topics delete $n/plain; pulsar-admin topics delete-partitioned-topic $n/split", "$n", "persistent://"+c.fullNamespace())
	if got := list.DeleteCommand(list.Names); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
