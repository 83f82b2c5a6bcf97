// Package config turns a connector's properties into a typed [Config]. Package property defines
// each name, type and default. This package validates combinations of properties, and builds
// the filters, printers (record serializers) and transforms that they describe.
//
// [Parse] parses one connector. [Worker.ParseConfig] also applies the defaults in cdcd.yaml.
// Each feature has a file with its part of Config and the code that parses it.
//
// Parsing contacts no database, broker or registry. [OpenRegistries] connects the printers of a
// parsed configuration to their schema registries.
package config
