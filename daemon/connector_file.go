package daemon

import (
	"fmt"

	"cdcd/connector/configfile"
)

// loadConnectors reads the connector directory, if one is configured. It returns the valid
// files, the invalid files, and the names of the files that define no connector. path is the
// location of cdcd.yaml.
func loadConnectors(cfg Config, path string) (files []configfile.Connector, rejected rejectedFiles, skipped []string, err error) {
	c := cfg.Connectors
	if c.Directory == "" {
		return nil, nil, nil, nil
	}
	dir, err := configfile.Reader{All: c.allFormats()}.Folder(c.Directory, path)
	if err != nil {
		return nil, nil, nil, fmt.Errorf("connectors: %w", err)
	}
	for _, f := range dir.Connectors {
		if f.Err != nil {
			rejected = rejected.add(f, f.Err)
		} else {
			f.Config = cfg.PinDestination(f.Config)
			files = append(files, f)
		}
	}
	return files, rejected, dir.PassedOver, nil
}
