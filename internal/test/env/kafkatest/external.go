package kafkatest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"cdcd/internal/test/env/fetch"
)

// externalEnv is the environment variable that lists external brokers.
const externalEnv = "CDCD_TEST_KAFKA"

// useExternal returns a Cluster for the already running brokers that CDCD_TEST_KAFKA lists.
func useExternal(_ context.Context, config Config, logf fetch.Logf) (*Cluster, error) {
	addrs := os.Getenv(externalEnv)
	switch {
	case addrs == "":
		return nil, fmt.Errorf("%w: %s is not set", fetch.ErrUnavailable, externalEnv)
	case config.Own:
		return nil, fmt.Errorf("%w: the test needs its own brokers and cannot use %s", fetch.ErrUnavailable, externalEnv)
	}
	c := &Cluster{}
	for a := range strings.SplitSeq(addrs, ",") {
		c.brokers = append(c.brokers, external(strings.TrimSpace(a)))
	}
	if len(c.brokers) < config.Brokers {
		return nil, fmt.Errorf("%w: %s has fewer than %d brokers", fetch.ErrUnavailable, externalEnv, config.Brokers)
	}
	logf("kafkatest: brokers from %s at %s", externalEnv, addrs)
	return c, nil
}

// external is the address of a broker that the test did not start and must not stop.
type external string

var (
	_ broker = external("")

	errExternal = errors.New("the test cannot stop or start this broker; set kafkatest.Config.Own")
)

func (f external) addr() string              { return string(f) }
func (external) pid() int                    { return 0 }
func (external) start(context.Context) error { return errExternal }

func (external) shutDown(_ context.Context, mode stopMode) error {
	if mode == stopAndRemove {
		return nil
	}
	return errExternal
}
