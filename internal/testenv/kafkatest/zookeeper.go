package kafkatest

import (
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// keeperSession is how long a ZooKeeper takes a broker that was killed for alive.
const keeperSession = 4 * time.Second

// startKeeper starts the ZooKeeper that leads the brokers of a cluster without
// controllers. It is to be ended, error or not, and may not answer yet: brokers wait for it.
func startKeeper(jars string) (*process, error) {
	k := &process{config: Config{Release: Oldest, Heap: "256m"}.withDefaults(), jars: jars}
	if err := k.reserve(); err != nil {
		return k, err
	}
	text := Format(map[string]string{
		"dataDir": filepath.Join(k.dir.Path, "data"), "clientPort": fmt.Sprint(k.client.Number), "clientPortAddress": "127.0.0.1",
		"admin.enableServer": "false", "tickTime": "500", "maxClientCnxns": "0",
	})
	if err := os.WriteFile(k.propertiesFile(), []byte(text), 0o644); err != nil {
		return k, err
	}
	return k, k.run("org.apache.zookeeper.server.ZooKeeperServerMain")
}
