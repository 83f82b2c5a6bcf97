package main

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/url"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"cdcd/cluster"
	"cdcd/connector/configfile"
	"cdcd/connector/property"
	"cdcd/daemon"
	"cdcd/event"
	"cdcd/internal/migrate"
)

const migrateHelp = `Move Debezium's MySQL and MariaDB connectors from Kafka Connect to cdcd, or back.
Run it on a cdcd node. Without names, it selects all such connectors.

By default it prints what carries over, what differs and what blocks the move, and
changes nothing. With --apply it stops each connector and continues it on the other
side, at the same offset and on the same topics. If a step fails before the new side
can publish, the old side is resumed. After an interruption, run it again.

With --from-file it needs no REST API, as on MSK Connect, and reads the offset from
Kafka. Delete the old connector yourself; --apply refuses until it has stopped.

With --write it saves each connector that has moved to cdcd as DIR/CONNECTOR.json,
and its secrets in DIR/CONNECTOR.secrets. It overwrites no file.

The exit code is 0 if all connectors can move or have moved, 1 if one is blocked or
a step failed, and 2 if the command line is invalid.`

func migrateCommand() *cobra.Command {
	var f migrateFlags
	cmd := &cobra.Command{
		Use:   "migrate [CONNECTOR...]",
		Short: "Move connectors from Debezium, or back",
		Long:  migrateHelp,
		Example: `  cdcd migrate --from http://connect.example:8083
  cdcd migrate --from http://connect.example:8083 --worker connect-distributed.properties --apply --write connectors.d shop
  cdcd migrate --from-file shop.json --worker worker.properties --debezium-release 2.7.4
  cdcd migrate --to http://connect.example:8083 --apply shop`,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, names []string) error {
			m, err := f.newMigration(cmd)
			if err != nil {
				return usageError{err}
			}
			report := migrationReport{cmd.OutOrStdout(), []migrationResult{}}
			if f.asJSON {
				report.text = cmd.ErrOrStderr()
			}
			m.Report = report.add
			err = m.Run(cmd.Context(), names)
			if f.asJSON {
				err = errors.Join(err, printJSON(cmd.OutOrStdout(), report.connectors))
			}
			return markInterrupted(cmd.Context(), err)
		},
	}
	cmd.SetFlagErrorFunc(wrapFlagError)
	flags := cmd.Flags()
	flags.StringVar(&f.from, "from", "", "URL of the Kafka Connect cluster to move from")
	flags.StringVar(&f.export.Path, "from-file", "", "connector file to move from, or the output of aws kafkaconnect describe-connector")
	flags.StringVar(&f.export.Release, "debezium-release", "", "with --from-file, the version of the Debezium plugin, such as 2.7.4")
	flags.BoolVar(&f.export.Deleted, "confirm-deleted", false, "with --from-file, confirm a deletion that Kafka Connect's status topic does not show")
	flags.UintSliceVar(&f.export.OtherConnections, "ignore-connection", nil, "with --from-file, the `ID` of another client's binlog connection with Debezium's account; repeatable")
	flags.StringVar(&f.to, "to", "", "URL of the Kafka Connect cluster to move to")
	flags.BoolVar(&f.apply, "apply", false, "move the connectors")
	flags.StringVar(&f.write, "write", "", "directory in which to save the file of each moved connector")
	jsonFlags(cmd, &f.asJSON, "print the report as JSON, and the progress on stderr")
	flags.StringVar(&f.worker, "worker", "", "properties file of the Kafka Connect worker, for its converters and internal topics")
	flags.StringArrayVar(&f.set, "set", nil, "set a property on the new side, as NAME=VALUE; NAME= removes it; repeatable")
	flags.BoolVar(&f.references, "allow-references", false, "resolve references such as ${file:...} from Kafka Connect's configurations on this machine")
	flags.BoolVar(&f.recordChanges, "allow-record-changes", false, "move a connector although its keys or values change, because of differences between Debezium releases")
	flags.DurationVar(&f.timeout, "timeout", 5*time.Minute, "time limit for each request and each wait")
	flags.StringVar(&f.auth, "connect-auth", "", "USER:PASSWORD for Kafka Connect, or a reference such as '${env:NAME}'")
	flags.StringVar(&f.ca, "connect-ca", "", "PEM file with the CA of Kafka Connect's certificate (default: the system's CAs)")
	flags.StringVar(&f.cert, "connect-cert", "", "PEM file with a client certificate and its key for Kafka Connect")
	addConfigFlag(flags, &f.node.config)
	f.node.register(cmd)
	return cmd
}

func (f *migrateFlags) newMigration(cmd *cobra.Command) (*migrate.Migration, error) {
	m := &migrate.Migration{ToDebezium: f.to != "", Apply: f.apply, AllowReferences: f.references, AllowRecordChanges: f.recordChanges, Timeout: f.timeout, WriteDir: f.write}
	if err := f.parse(m); err != nil {
		return nil, err
	}
	var connect nodeClient
	if m.Export == nil {
		client, publicURL, err := f.newConnectClient()
		if err != nil {
			return nil, err
		}
		connect, m.Connect, m.ReverseCommand = client, client.do, f.reverseCommand(cmd.Flags(), publicURL)
	}
	settings, err := settingsFor(f.node.config)
	if err != nil {
		return nil, err
	}
	if m.NodeConfig, err = os.Stat(f.node.config); err != nil {
		return nil, err
	}
	node, err := f.node.newClient()
	if err != nil {
		return nil, err
	}
	node.noTimeout = true
	m.Secrets = slices.Concat(connect.listCredentials(), node.listCredentials())
	m.Cdcd, m.Worker, m.Kafka = node.do, settings.Config.ConnectorWorker(), settings.Kafka
	m.State = func(ctx context.Context, name string) (state event.State, err error) {
		err = callCluster(ctx, settings.Config, func(ctx context.Context, c *cluster.Client) error {
			stored, err := c.Store(name).Load(ctx)
			state = stored.Offset
			return err
		})
		return state, err
	}
	m.Check = func(ctx context.Context, name string, props property.Map) error {
		ctx, cancel := context.WithTimeout(ctx, f.timeout)
		defer cancel()
		c := configfile.Connector{Name: name, Config: props}
		if m.ToDebezium {
			return connect.validateConnector(ctx, c)
		}
		return errors.Join(node.validateConnector(ctx, c), checkForMigration(ctx, m, settings, c))
	}
	return m, nil
}

// listCredentials returns the secrets that the client sends, in each form that a server may quote.
func (n nodeClient) listCredentials() []string {
	u, err := url.Parse(n.url)
	if err != nil || u.User == nil {
		return []string{n.token}
	}
	password, _ := u.User.Password()
	return []string{n.token, password, base64.StdEncoding.EncodeToString([]byte(u.User.Username() + ":" + password))}
}

// checkForMigration runs cdcd check --connect. It reports the warnings and returns the errors.
func checkForMigration(ctx context.Context, m *migrate.Migration, s daemon.Settings, c configfile.Connector) error {
	if s.Config.PinDestination(c.Config)["cdcd.sink.type"] == "pulsar" {
		return errors.New("cdcd would write to Pulsar, not to the connector's Kafka topics; configure Kafka in cdcd.yaml")
	}
	result := checkConnector(m.Worker, c)
	errs := []error{result.checkServers(ctx, s)}
	for _, text := range result.Errors {
		errs = append(errs, errors.New(text))
	}
	for _, text := range result.Differences {
		m.Report(c.Name, migrate.Differs, text)
	}
	for _, text := range result.Warnings {
		m.Report(c.Name, migrate.Warning, text)
	}
	for _, found := range result.Findings {
		text := fmt.Sprintf("%s: %s", found.Part, found.Text)
		if found.Fix != "" {
			text += "; fix: " + found.Fix
		}
		switch found.Level {
		case levelError:
			errs = append(errs, errors.New(text))
		case levelWarning:
			m.Report(c.Name, migrate.Warning, text)
		}
	}
	return errors.Join(errs...)
}
