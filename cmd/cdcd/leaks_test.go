package main

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"cdcd/connector/config"
	"cdcd/connector/configfile"
	"cdcd/connector/property"
	"cdcd/connector/signal"
	"cdcd/daemon"
	"cdcd/internal/contract/sqlfiles"
	"cdcd/internal/migrate"
	"cdcd/internal/test/env/fuzztest"
	"cdcd/keystore"
	"cdcd/schema"
	"cdcd/sink/login"
	"cdcd/textfile"
)

func TestFiles_ErrorsQuoteNoValue(t *testing.T) {
	f := func(name string, read func(path string) error, sample string) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fuzztest.CheckFileLeaks(t, name, strings.ReplaceAll(sample, "SECRET", fuzztest.Marker), read)
		})
	}
	connector := func(path string) (all error) {
		for _, c := range (configfile.Reader{All: true}).File(path) {
			all = errors.Join(all, c.Err, fmt.Errorf("%s %s %s", c.Name, c.Warnings, c.Repeated))
			if c.Err == nil {
				_, warnings, err := config.Worker{}.ParseConfig(c.Name, c.Config)
				all = errors.Join(all, err, fmt.Errorf("%v", warnings))
			}
		}
		return all
	}
	f("block.yaml", connector, "name: a\nconfig:\n  connector.class: MySql\n  database.port: 1\n  database.password: SECRET\n  topic.prefix: p\n")
	f("flow.yaml", connector, "{connector.class: MySql,\n database.password: SECRET, topic.prefix: p}\n")
	f("connect.json", connector, `{"name": "a", "config": {"database.password": "SECRET", "topic.prefix": "p"}}`)
	f("connect.properties", connector, "connector.class=MySql\nname=a\ndatabase.password=SECRET\ntopic.prefix=p\n")
	f("server.properties", connector, "debezium.source.connector.class=MySql\ndebezium.sink.type=kafka\ndebezium.source.database.password=SECRET\n")
	f("filter.properties", connector, "connector.class=MySql\ntransforms=f\ntransforms.f.type=io.debezium.transforms.Filter\n"+
		"transforms.f.language=jsr223.groovy\n\ntransforms.f.condition=value.after.a == 'SECRET'\n")

	const base = "node: {id: a, data: data}\ncluster: {name: a, listen: '127.0.0.1:0'}\nconnectors: .\nhttp:\n  listen: 127.0.0.1:0\n"
	const kafka = "kafka:\n  bootstrap.servers: 127.0.0.1:1\n"
	node := func(path string) error {
		_, warnings, err := daemon.CheckConfig(t.Context(), path, false)
		return errors.Join(err, fmt.Errorf("%s", warnings))
	}
	f("token.yaml", node, base+"  guests: read\n  token: SECRET\n"+kafka)
	f("users.yaml", node, base+"  users: {a: {role: read,\n    token: SECRET}}\n"+kafka)
	f("kafka.yaml", node, base+"kafka: {bootstrap.servers: '127.0.0.1:1', ssl.key.password: SECRET}\n")
	f("jaas.yaml", node, base+kafka+"  security.protocol: SASL_SSL\n  sasl.mechanism: PLAIN\n"+
		`  sasl.jaas.config: org.apache.kafka.common.security.plain.PlainLoginModule required username="u" password="SECRET";`)
	f("pulsar.yaml", node, base+"pulsar:\n  client.serviceUrl: pulsar://127.0.0.1:1\n"+
		"  client.authPluginClassName: org.apache.pulsar.client.impl.auth.AuthenticationToken\n  client.authParams: SECRET\n")

	f("worker.properties", func(path string) error {
		_, err := configfile.ReadProperties(path)
		return err
	}, "group.id=a\nssl.key.password=SECRET\n")
	f("msk.json", func(path string) error {
		_, err := (&migrate.Export{Path: path}).Load(nil)
		return err
	}, `{"connectorConfiguration": {"database.password": "SECRET"}}`)
	f("contract.yaml", func(path string) error {
		_, _, err := configfile.ReadContracts(path)
		return err
	}, "topic: a.v1\ndoc: SECRET\nkey: [id]\ntable: d.t\nwhere: id == 'SECRET'\nfields:\n  - {name: id, type: string, doc: SECRET}\n")
	f("secrets.properties", func(path string) error {
		_, err := property.Resolve("${file:" + path + ":password}")
		return err
	}, "user=u\npassword=SECRET\n")
	f("token", func(path string) error {
		_, err := login.ReadTokenFile(path)
		return err
	}, "SECRET\n")
	f("store.pem", func(path string) error {
		_, err := keystore.Store{Path: path}.Identity()
		return err
	}, "-----BEGIN PRIVATE KEY-----\nSECRETAA\n-----END PRIVATE KEY-----\n")
	f("signal.json", func(path string) error {
		text, _ := textfile.Read(path)
		_, err := signal.ParseMessage(text)
		return err
	}, `{"type": "execute-snapshot", "data": {"data-collections": ["SECRET"], "additional-conditions": [{"data-collection": "d.t", "filter": "SECRET"}]}}`)
	f("definition.sql", func(path string) error {
		text, _ := textfile.Read(path)
		_, err := schema.New().Define(schema.ID{Database: "d", Name: "t"}, string(text))
		return err
	}, "CREATE TABLE t (a ENUM('x', 'SECRET'), b CHAR(40) DEFAULT 'SECRET' COMMENT 'SECRET')")
	f("V1__a.sql", func(path string) error {
		_, statements, all := sqlfiles.Options{Placeholders: map[string]string{strings.ToLower(fuzztest.Marker): "a"}}.Read(path)
		session := schema.NewSession(schema.New(), "d")
		for _, s := range statements {
			_, err := session.Run(s.SQL)
			all = errors.Join(all, err)
		}
		return all
	}, "CREATE TABLE t (a CHAR(40) DEFAULT 'SECRET');\nINSERT INTO t VALUES ('SECRET');\nCREATE USER u IDENTIFIED BY 'SECRET';\n")
}
