package main

import (
	"github.com/spf13/cobra"

	"cdcd/connector/config"
	"cdcd/internal/archive"
)

const archiveFileHelp = `

With --file, the command needs no running node, Kafka or database.`

func archiveCommand() *cobra.Command {
	cmd := newCommandGroup("archive", "Inspect a connector's binlog archive", "  cdcd archive ls shop")
	cmd.AddCommand(archiveListCommand(), archiveVerifyCommand(), archiveCatCommand())
	return cmd
}

// connectorSource selects a connector's configuration, for the commands that open its stores.
type connectorSource struct {
	nodeFlags
	connector, file string
}

// register must follow the assignments to cmd.Args and cmd.RunE.
func (f *connectorSource) register(cmd *cobra.Command) {
	addConfigFlag(cmd.Flags(), &f.config)
	addConnectorArg(cmd, &f.connector)
	cmd.Flags().StringVar(&f.file, "file", "", "read the connector from this file instead of the running cluster")
	f.registerOptional(cmd)
	cmd.MarkFlagsMutuallyExclusive("file", "node")
}

// withArchive opens the archive, passes it to the callback, and closes it.
func withArchive(cmd *cobra.Command, f connectorSource, do func(*archive.Archive, config.Config) error) error {
	ctx := cmd.Context()
	finder, err := f.newFinder(cmd)
	if err != nil {
		return err
	}
	cfg, err := finder.FindArchive(ctx, f.connector, f.file)
	var a *archive.Archive
	if err == nil {
		a, err = archive.Open(ctx, *cfg.Archive)
	}
	if err == nil {
		defer a.Close()
		err = do(a, cfg)
	}
	return markInterrupted(ctx, err)
}
