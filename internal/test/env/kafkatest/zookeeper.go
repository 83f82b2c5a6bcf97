package kafkatest

import (
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// zooKeeperSessionTimeout is how long ZooKeeper considers a killed broker alive.
const zooKeeperSessionTimeout = 4 * time.Second

// startZooKeeper starts ZooKeeper without waiting for it; the brokers retry until it responds.
// The caller must call killAndRemove on the result, even after an error.
func startZooKeeper(jars string) (*process, error) {
	k := &process{config: Config{Release: Oldest, Heap: "256m"}.withDefaults(), jars: jars}
	if err := k.reserveResources(); err != nil {
		return k, err
	}
	text := Format(map[string]string{
		"dataDir": filepath.Join(k.dir.Path, "data"), "clientPort": fmt.Sprint(k.client.Number), "clientPortAddress": "127.0.0.1",
		"admin.enableServer": "false", "tickTime": "500", "maxClientCnxns": "0",
	})
	if err := os.WriteFile(k.propertiesFile(), []byte(text), 0o644); err != nil {
		return k, err
	}
	return k, k.runClass("org.apache.zookeeper.server.ZooKeeperServerMain")
}
