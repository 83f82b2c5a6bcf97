package kafkatest

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"os"
	"path/filepath"
	"strconv"

	"cdcd/internal/testenv/fetch"
	"cdcd/internal/testenv/machine"
)

// quick is the cache's folder of what makes brokers of a release start with half the
// work: the classes that a broker loads, as Java keeps them ready (class data sharing),
// and what the format command writes. Brokers of this machine make it, once for a Java.
func (r Release) quick(jars fetch.Entry) fetch.Item {
	kinds := []Config{{TransactionVersion: 1}, {}}
	if r == Oldest {
		kinds = []Config{{Release: r}, {ZooKeeper: true}}
	}
	return fetch.Item{
		Name: filepath.Base(jars.Dir) + "-quick", Recipe: jars.Got + ", " + machine.Java(),
		Make: func(ctx context.Context, dir string) (string, error) {
			for _, config := range kinds {
				if err := prepare(ctx, jars.Dir, dir, config.withDefaults()); err != nil {
					return "", err
				}
			}
			return "classes and formats of " + jars.Got, nil
		},
	}
}

// prepare formats and runs a broker, and keeps in dir what the next ones need.
func prepare(ctx context.Context, jars, dir string, config Config) (err error) {
	if config.Release == Oldest || config.TransactionVersion == 2 { // once is enough
		config.JVM = append(config.JVM, "-XX:ArchiveClassesAtExit="+config.classes(dir))
	}
	c, err := launch(ctx, config, jars, "")
	defer func() { err = errors.Join(err, c.Close()) }()
	if err != nil {
		return err
	}
	if err := c.await(ctx, 0); err != nil {
		return err
	}
	if !config.ZooKeeper {
		p, _ := c.brokers[0].(*process) // as launch makes them
		if err := copyFile(filepath.Join(p.data(), checkpoint), features(dir, config.TransactionVersion)); err != nil {
			return err
		}
	}
	return c.Stop(ctx, 0)
}

// classes is the file of those that brokers of this kind load.
func (c Config) classes(dir string) string {
	if c.ZooKeeper {
		return filepath.Join(dir, "classes-zookeeper.jsa")
	}
	return filepath.Join(dir, "classes.jsa")
}

func features(dir string, level int) string {
	return filepath.Join(dir, "transaction.version-"+strconv.Itoa(level))
}

// checkpoint is the file of a data folder that holds the levels of the features that
// the cluster begins with.
const checkpoint = "bootstrap.checkpoint"

// lay writes what the format command would.
func (p *process) lay(cluster string) error {
	if err := os.Mkdir(p.data(), 0o755); err != nil {
		return err
	}
	levels, err := os.ReadFile(features(p.quick, p.config.TransactionVersion))
	if err != nil {
		return err
	}
	meta := Format(map[string]string{"version": "1", "cluster.id": cluster, "node.id": strconv.Itoa(p.node), "directory.id": randomID()})
	return errors.Join(
		os.WriteFile(filepath.Join(p.data(), checkpoint), levels, 0o644),
		os.WriteFile(filepath.Join(p.data(), "meta.properties"), []byte(meta), 0o644))
}

// randomID returns 16 random bytes as Kafka writes them. The first bit is clear: an id
// that begins with a hyphen would be taken for a flag.
func randomID() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // never fails
	b[0] &= 0x7f
	return base64.RawURLEncoding.EncodeToString(b[:])
}

// copyFile copies a small file, also to another file system.
func copyFile(from, to string) error {
	data, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, data, 0o644)
}
