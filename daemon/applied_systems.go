package daemon

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"strings"

	"cdcd/connector/config"
	"cdcd/sink/kafka"
)

// The systems that a command may connect to.
const (
	databaseSystem = "database"
	storeSystem    = "store of large values"
	kafkaSystem    = "Kafka cluster"
)

// identifySystems returns a digest for each system to which a configuration leads on this machine. Equal
// configurations are not sufficient, because of references, loopback addresses and local directories.
func identifySystems(ctx context.Context, cfg config.Config, target kafka.Target) (map[string]string, error) {
	store := cfg.Large.Store.URL
	if strings.HasPrefix(store, "s3:") {
		store += " " + cmp.Or(cfg.Large.Store.Endpoint, os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"))
	}
	servers := cfg.Source().Address()
	if cfg.Servers != nil {
		servers = fmt.Sprint(cfg.Servers.Endpoints)
	}
	systems := map[string]string{databaseSystem: digestAddresses(servers), storeSystem: digestAddresses(store)}
	if cfg.SinkType != "" {
		return systems, nil
	}
	ctx, cancel := context.WithTimeout(ctx, kafkaTimeout)
	defer cancel()
	survey, err := kafka.SurveyCluster(ctx, target.Config, nil)
	if err != nil {
		return nil, fmt.Errorf("identify the Kafka cluster: %w", err)
	}
	systems[kafkaSystem] = survey.ID
	return systems, nil
}

var localAddress = regexp.MustCompile(`(?i)^file:|(^|[ /[])(localhost\b|127\.\d|0\.0\.0\.0|::1])`)

// digestAddresses includes the host name if an address has another meaning on each machine.
func digestAddresses(addresses string) string {
	if localAddress.MatchString(addresses) {
		host, _ := os.Hostname() // without it, only the addresses are compared
		addresses += " " + host
	}
	return fmt.Sprintf("%x", sha256.Sum256([]byte(addresses)))
}

// checkSystems returns an error unless this process reaches the same named systems as the node. Otherwise
// store gc could delete live objects, and verify could clear the marks of topics that it has not read.
func (f Finder) checkSystems(ctx context.Context, cfg config.Config, target kafka.Target, names ...string) error {
	if f.Node == nil {
		return nil
	}
	var a appliedConnector
	if err := (httpAdmin{f.Node}).call(ctx, http.MethodGet, cfg.Name, "applied?with=systems", nil, &a); err != nil {
		return err
	}
	local, err := identifySystems(ctx, cfg, target)
	for _, name := range names {
		if err == nil && local[name] != a.Systems[name] {
			err = fmt.Errorf("the %s of connector %s differs between this machine and the node; run the command on the node, with its environment", name, cfg.Name)
		}
	}
	return err
}
