package daemon

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"

	"cdcd/connector/config"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/sink/kafka"
)

func TestCheckSystems_RefusesOthers(t *testing.T) {
	var production, staging kafka.Target
	production.Brokers, staging.Brokers = kafkatest.Fake(t, kfake.ClusterID("a")).Brokers(), kafkatest.Fake(t, kfake.ClusterID("b")).Brokers()
	f := Finder{Node: func(ctx context.Context, _, _ string, _, response any) (err error) {
		response.(*appliedConnector).Systems, err = identifySystems(ctx, config.Config{}, production)
		return err
	}}
	var otherStore config.Config
	otherStore.Large.Store.URL = "s3://staging"
	for want, err := range map[string]error{
		"<nil>":                     f.checkSystems(t.Context(), otherStore, production, kafkaSystem),
		"the Kafka cluster of":      f.checkSystems(t.Context(), config.Config{}, staging, kafkaSystem, storeSystem),
		"the store of large values": f.checkSystems(t.Context(), otherStore, production, kafkaSystem, storeSystem),
	} {
		if !strings.HasPrefix(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestLocalAddress(t *testing.T) {
	for addresses, want := range map[string]bool{
		"file:///mnt": true, "s3://b http://LOCALHOST:9000": true, "[db:3306 127.0.0.1:3306]": true, "[::1]:3306": true, "10.127.0.1:3306": false, "[fd00::1]:3306": false,
	} {
		if got := localAddress.MatchString(addresses); got != want {
			t.Errorf("%s: got %t, want %t", addresses, got, want)
		}
	}
}

func TestFetchPosition_MissingConfig(t *testing.T) {
	if _, err := FetchPosition(t.Context(), filepath.Join(t.TempDir(), "cdcd.yaml"), "shop"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %v, want an error about the missing file", err)
	}
}
