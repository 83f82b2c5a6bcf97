package configfile

import (
	"strings"
	"testing"

	"cdcd/internal/test/env/fuzztest"
)

func FuzzServer(f *testing.F) {
	const seed = "a=${b:${C}}$$\\\\$\n%prod,x.debezium.source.k=${a}\ndebezium.transforms=t\nDEBEZIUM_FORMAT_KEY=avro\nquarkus.profile=x"
	fuzztest.Run(f, func(t *testing.T, text string) {
		t.Helper()
		x := expansion{config: &quarkusConfig{}}
		if got, err := x.expand(strings.ReplaceAll(text, "$", `\$`), 0); err != nil || got != text {
			t.Errorf("the escaped string expands to %q, %v", got, err)
		}
		in := file{path: "a.properties", all: true}
		if in.read([]byte("debezium.sink.type=kafka\ndebezium.source.topic.prefix=p\n"+text)) != nil {
			return
		}
		if c := in.found[0]; c.Err == nil && (c.Name == "" || c.Config["cdcd.sink.type"] == "" || c.Config["value.converter"] == "") {
			t.Errorf("incomplete connector %+v", c)
		}
	}, seed)
}
