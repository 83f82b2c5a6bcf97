package pulsar

import (
	"context"
	"fmt"
	"os"
	"sync"
	"testing"

	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/pulsartest"
)

var packageBroker struct {
	once   sync.Once
	broker *pulsartest.Broker
	err    error
}

func TestMain(m *testing.M) {
	code := m.Run()
	if b := packageBroker.broker; b != nil {
		if err := b.Close(); err != nil {
			fmt.Fprintln(os.Stderr, "close Pulsar:", err)
			code = 1
		}
	}
	os.Exit(code)
}

// sharedBroker starts the package's broker on first use.
func sharedBroker(t testing.TB) *pulsartest.Broker {
	t.Helper()
	p := &packageBroker
	p.once.Do(func() { p.broker, p.err = pulsartest.Open(context.WithoutCancel(t.Context()), pulsartest.Config{}) })
	fetch.Require(t, p.err)
	return p.broker
}

func mustParse(t testing.TB, props map[string]string) Config {
	t.Helper()
	c, err := ParseProperties("", props)
	if err != nil {
		t.Fatal(err)
	}
	return c
}
