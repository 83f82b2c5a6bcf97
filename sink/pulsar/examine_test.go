package pulsar

import (
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"

	"cdcd/sink/target"
)

func examineTopics(t *testing.T, c Config, names ...string) target.Report {
	t.Helper()
	var needs target.Needs
	for _, name := range names {
		needs.Topics = append(needs.Topics, target.Destination{Name: name})
	}
	return c.examine(t.Context(), needs)
}

func expectFatal(t *testing.T, r target.Report, want string) {
	t.Helper()
	if len(r.Found) != 1 || !r.Found[0].Fatal || !strings.Contains(r.Found[0].String(), want) {
		t.Errorf("found %v, want one fatal finding with %q", r.Found, want)
	}
}

func TestExamine_CreatesNoTopic(t *testing.T) {
	b := sharedBroker(t)
	for _, kind := range []string{`"non-partitioned"`, `"partitioned","defaultNumPartitions":2`} {
		c := mustParse(t, map[string]string{serviceURL: b.ServiceURL, "namespace": b.Namespace(t)})
		namespace := "public/" + c.namespace
		b.Admin(t, http.MethodPost, "namespaces/"+namespace+"/autoTopicCreation", `{"allowAutoTopicCreation":true,"topicType":`+kind+"}")
		b.CreateTopic(t, namespace+"/plain", 0)
		b.CreateTopic(t, namespace+"/split", 3)
		r := examineTopics(t, c, "plain", "split", "absent")
		if facts := fmt.Sprint(r.Facts); len(r.Found) > 0 || !strings.Contains(facts, "plain, split (3 partitions)") || !strings.Contains(facts, ": absent") {
			t.Errorf("%s: got %+v", kind, r)
		}
		for _, list := range []string{"", "/partitioned"} {
			if topics := string(b.Admin(t, http.MethodGet, "persistent/"+namespace+list, "")); strings.Contains(topics, "/absent") {
				t.Errorf("%s: the check created a topic: %s", kind, topics)
			}
		}
	}
}

func TestExamine_ReportsMistakes(t *testing.T) {
	b := sharedBroker(t)
	for want, props := range map[string]map[string]string{
		"namespaces create public/absent": {serviceURL: b.ServiceURL, "namespace": "absent"},
		"tenants create absent":           {serviceURL: b.ServiceURL, "tenant": "absent"},
		"binary protocol":                 {serviceURL: strings.Replace(b.AdminURL, "http", "pulsar", 1)},
		"matches the port":                {serviceURL: b.ServiceURL, "client.useTls": "true"},
	} {
		expectFatal(t, examineTopics(t, mustParse(t, props), "t"), want)
		expectFatal(t, examineTopics(t, mustParse(t, props)), want)
	}
}

// The library would send every second lookup to the silent host, and wait for its handshake.
func TestDial_AvoidsUnresponsiveHost(t *testing.T) {
	t.Parallel()
	b := sharedBroker(t)
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	c := mustParse(t, map[string]string{
		serviceURL: b.ServiceURL + "," + silent.Addr().String(), "namespace": b.Namespace(t), "client.operationTimeoutMs": "20000",
	})
	sendOneMessage(t, openTestProducer(t, c, "public/"+c.namespace+"/t"))
}
