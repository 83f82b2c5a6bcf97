package main

import (
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kfake"

	"cdcd/connector/configfile"
	"cdcd/daemon"
)

// devFlags are the flags of cdcd dev.
type devFlags struct {
	source sourceFlags
	kafka  string
	http   string
	prefix string
}

func devCommand() *cobra.Command {
	var f devFlags
	cmd := &cobra.Command{
		Use:   "dev --mysql URL --tables db.table,…",
		Short: "Run a temporary node with an embedded Kafka broker",
		Long: `Run a single node with an in-memory Kafka broker, to try out consumers. All data
is deleted when the process exits. To only print changes, use "cdcd tail".`,
		Example: "  cdcd dev --mysql 'mysql://cdcd:${env:PASSWORD}@localhost' --tables shop.orders",
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return runDev(cmd, f) },
	}
	f.source.register(cmd)
	cmd.Flags().StringVar(&f.kafka, "kafka", "127.0.0.1:9092", "loopback address of the broker; port 0 selects a free port")
	cmd.Flags().StringVar(&f.http, "http", "127.0.0.1:8083", "HTTP listen address; port 0 selects a free port")
	cmd.Flags().StringVar(&f.prefix, "prefix", "", "topic.prefix (default: the first database in --tables)")
	return cmd
}

func runDev(cmd *cobra.Command, f devFlags) (err error) {
	prefix := f.prefix
	if prefix == "" {
		prefix = f.source.firstDatabase()
	}
	props, err := f.source.properties(prefix)
	if err != nil {
		return err
	}
	broker, err := startBroker(f.kafka)
	if err != nil {
		return err
	}
	defer broker.Close()
	dir, err := os.MkdirTemp("", "cdcd-dev-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	bootstrap := strings.Join(broker.ListenAddrs(), ",")
	ctx, log := cmd.Context(), newLogger(cmd.ErrOrStderr(), quiet)
	s, err := daemon.NewSettings(devConfig(dir, bootstrap, f.http), []configfile.Connector{{Name: prefix, Config: props}}, log)
	if err != nil {
		return err
	}
	d, err := daemon.Start(ctx, s, log)
	if err != nil {
		return err
	}
	if _, err := fmt.Fprintf(cmd.OutOrStdout(), "kafka.bootstrap.servers=%s\nhttp=http://%s\n", bootstrap, d.Addr()); err != nil {
		return errors.Join(err, d.Stop(ctx))
	}
	return errors.Join(d.Wait(ctx), d.Stop(ctx))
}

// startBroker starts the embedded broker on a loopback address. Its topics have one partition,
// so consumers see all changes of a table in order.
func startBroker(address string) (*kfake.Cluster, error) {
	host, port, err := net.SplitHostPort(address)
	if ip := net.ParseIP(host); err != nil || ip == nil || !ip.IsLoopback() {
		return nil, fmt.Errorf("--kafka %q: want a loopback address with a port, such as 127.0.0.1:9092", address)
	}
	n, err := strconv.Atoi(port)
	if err != nil {
		return nil, fmt.Errorf("--kafka: %w", err)
	}
	broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.Ports(n), kfake.DefaultNumPartitions(1))
	if err != nil {
		return nil, fmt.Errorf("start the broker on %s: %w", address, err)
	}
	return broker, nil
}

// devConfig returns the configuration of a single node that stores its data in dir.
func devConfig(dir, bootstrap, http string) daemon.Config {
	var c daemon.Config
	c.Node.ID, c.Node.Data = "dev", dir
	c.Cluster.Name, c.Cluster.Listen = "dev", "127.0.0.1:0"
	c.HTTP.Listen = http
	c.Kafka = map[string]string{"bootstrap.servers": bootstrap}
	return c
}
