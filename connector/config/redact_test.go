package config

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/go-mysql-org/go-mysql/server"

	"cdcd/schema"
	"cdcd/source"
)

func TestParse_MessagesHideReferencedValues(t *testing.T) {
	t.Setenv("CDCD_VALUE", "$9 HIDDEN(")
	const ref = "${env:CDCD_VALUE}"
	transform := func(class string, options ...string) []string {
		changes := []string{"transforms", "a", "transforms.a.type", class}
		for pair := range slices.Chunk(options, 2) {
			changes = append(changes, "transforms.a."+pair[0], pair[1])
		}
		return changes
	}
	for _, changes := range [][]string{
		transform(ref),
		transform("io.debezium.transforms.Filter", "language", "jsr223.groovy", "condition", "value.op == "+ref),
		transform("io.debezium.transforms.ExtractNewRecordState", "delete.tombstone.handling.mode", ref),
		transform("io.debezium.transforms.ExtractNewRecordState", "predicate", ref),
		transform("org.apache.kafka.connect.transforms.RegexRouter", "regex", ref, "replacement", "x"),
		transform("org.apache.kafka.connect.transforms.RegexRouter", "regex", ".*", "replacement", ref),
		{"message.key.columns", ref},
		{"converters", "c", "c.type", ref},
	} {
		_, warnings, err := Parse("shop", shop(changes...))
		if text := fmt.Sprint(err, warnings); strings.Contains(text, "HIDDEN") || (!strings.Contains(text, ref) && !strings.Contains(text, "at character 13")) {
			t.Errorf("%q: %s", changes, text)
		}
	}
}

func TestFilter_IdleHidesReferencedEntries(t *testing.T) {
	t.Setenv("CDCD_TABLES", "shop.orders,shop.hidden")
	f := parsed(t, "table.include.list", "${env:CDCD_TABLES}").Filter
	known := []schema.ID{{Database: "shop", Name: "orders"}}
	if got, want := f.Idle(known), []string{"entry 2 (of the list that uses ${env:CDCD_TABLES})"}; !slices.Equal(got, want) {
		t.Errorf("idle entries %q, want %q", got, want)
	}
	if got, want := f.Missing(known), []schema.ID{{Database: "shop", Name: "hidden"}}; !slices.Equal(got, want) {
		t.Errorf("missing tables %v, want %v", got, want)
	}
}

func TestSource_LoginErrorHidesReferencedUser(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	t.Cleanup(func() { listener.Close(); <-done })
	go func() {
		defer close(done)
		s := server.NewDefaultServer()
		if conn, err := listener.Accept(); err == nil {
			_, _ = s.NewConn(conn, "hidden", "another password", server.EmptyHandler{}) // it refuses the login
			conn.Close()
		}
	}()
	t.Setenv("CDCD_USER", "hidden")
	c := parsed(t, "database.user", "${env:CDCD_USER}",
		"database.hostname", "127.0.0.1", "database.port", strconv.Itoa(listener.Addr().(*net.TCPAddr).Port))
	_, err = source.Dial(t.Context(), c.Source())
	if text := fmt.Sprint(err); strings.Contains(text, "hidden") || !strings.Contains(text, "Access denied for user '${env:CDCD_USER}'") {
		t.Errorf("error %v", err)
	}
}
