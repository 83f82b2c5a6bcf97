// Package configfile reads connector configurations from files.
//
//	file.go        reading files and directories
//	forms.go       document layouts: name and config, bare properties, lists,
//	               and the response to GET /connectors?expand=info
//	strimzi.go     Strimzi's KafkaConnector resource
//	misplaced.go   properties outside the config object
//	json.go        JSON, optionally with comments and trailing commas
//	yaml.go        YAML, including multi-document files
//	properties.go  Java properties, as used by Kafka Connect's standalone mode
//	server*.go     translation of Debezium Server's application.properties
//	quarkus*.go    the profiles and ${NAME:default} expressions of that file
//
// It does not validate properties; package config does.
//
// Files may be UTF-8 or UTF-16. A connector without a name takes that of its file, and hidden files
// are read only if they end in .json. A paused or stopped Strimzi resource is rejected, because the
// node would start it.
package configfile
