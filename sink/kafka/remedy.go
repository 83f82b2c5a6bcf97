package kafka

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"cdcd/internal/message"
)

// remedies writes the commands of Kafka's own tools that mend a cluster.
type remedies struct {
	brokers string
	login   bool   // the tools need a file that says how to log in
	account string // of the ACLs
}

func remediesFor(c Config) remedies {
	r := remedies{brokers: strings.Join(c.Brokers, ","), login: c.TLS != nil || c.SASL.Mechanism != "", account: "ANONYMOUS"}
	switch {
	case c.SASL.User != "":
		r.account = c.SASL.User
	case r.login:
		r.account = "NAME" // Kafka makes it of a certificate or a token
	}
	return r
}

// tool is how each command begins.
func (r remedies) tool(name string, arguments ...string) string {
	command := []string{name, "--bootstrap-server", r.brokers}
	if r.login {
		command = append(command, "--command-config", "client.properties")
	}
	for _, a := range arguments {
		command = append(command, shellWord(a))
	}
	return strings.Join(command, " ")
}

// shellWord quotes what a shell would take for something else.
func shellWord(s string) string {
	if s != "" && strings.Trim(s, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.,:=/-") == "" {
		return s
	}
	return message.ShellQuote(s)
}

// configure sets configuration of a topic, each as name=value.
func (r remedies) configure(topic string, settings ...string) string {
	var list []string
	for _, s := range settings {
		if name, value, _ := strings.Cut(s, "="); strings.Contains(value, ",") {
			s = name + "=[" + value + "]"
		}
		list = append(list, s)
	}
	return r.tool("kafka-configs", "--alter", "--entity-type", "topics", "--entity-name", topic, "--add-config", strings.Join(list, ","))
}

// create makes a topic as the connector would.
func (r remedies) create(topic string, d TopicDefaults) string {
	arguments := []string{"--create", "--topic", topic}
	if d.Partitions > 0 {
		arguments = append(arguments, "--partitions", fmt.Sprint(d.Partitions))
	}
	if d.Replication > 0 {
		arguments = append(arguments, "--replication-factor", fmt.Sprint(d.Replication))
	}
	for _, name := range slices.Sorted(maps.Keys(d.Configs)) {
		arguments = append(arguments, "--config", name+"="+d.Configs[name])
	}
	return r.tool("kafka-topics", arguments...)
}

// allow grants operations on resources of a kind: topic or transactional-id.
func (r remedies) allow(operations []string, kind string, names ...string) string {
	arguments := []string{"--add", "--allow-principal", "User:" + r.account}
	for _, o := range operations {
		arguments = append(arguments, "--operation", o)
	}
	for _, name := range names {
		arguments = append(arguments, "--"+kind, name)
	}
	return r.tool("kafka-acls", arguments...)
}
